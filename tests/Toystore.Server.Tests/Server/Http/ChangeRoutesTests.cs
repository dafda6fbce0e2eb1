using System.Text;

namespace Toystore.Tests.Server.Http;

public sealed class ChangeRoutesTests
{
    private const string Order =
        """{"changes":[{"what":"replace","node":"n2","by":"n6","peer":"10.0.0.6:9101","lost":true},{"what":"weight","node":"n3","weight":4}],"stoppedForGood":true}""";

    [Fact]
    public async Task A_change_is_made_as_it_was_ordered()
    {
        await using var door = await Door.OpenAsync();
        var reply = await Post(door, "/v1/cluster/changes", Order);
        Assert.Equal(
            (200, true, "So it went.", 700),
            (
                reply.Status,
                reply.Json.GetProperty("done").GetBoolean(),
                reply.Json.GetProperty("summary").GetString(),
                reply.Json.GetProperty("plan").GetProperty("bytes").GetInt32()
            )
        );
        var order = door.Cluster.LastChanges!;
        Assert.Equal(
            [
                new("replace", "n2")
                {
                    By = "n6",
                    Peer = "10.0.0.6:9101",
                    Lost = true,
                },
                new("weight", "n3") { Weight = 4 },
            ],
            order.Changes
        );
        Assert.Equal((false, true, false, false), (order.PlanOnly, order.StoppedForGood, order.LostWrites, order.CrowdedZones));
    }

    [Fact]
    public async Task A_remote_client_may_only_plan_a_change()
    {
        await using var door = await Door.OpenAsync();
        var reply = await Post(door, "/v1/cluster/changes", Order, ("X-Forwarded-For", "10.0.0.9"));
        Assert.Equal((403, "not-from-here"), (reply.Status, reply.Problem));
        Assert.Null(door.Cluster.LastChanges);
        Assert.Equal(200, (await Post(door, "/v1/cluster/changes?plan=true", Order, ("X-Forwarded-For", "10.0.0.9"))).Status);
        Assert.True(door.Cluster.LastChanges!.PlanOnly);
    }

    [Fact]
    public async Task Pending_moves_are_returned()
    {
        await using var door = await Door.OpenAsync();
        Assert.Equal(
            """{"epoch":"1.8","settled":false,"summary":"It moves.","slotsMoving":1,"slotsPending":2,"copies":3,"bytes":700,"seconds":1.5,"leaving":["n2"],"waitsFor":["n1 is away."],"members":[{"id":"n1","state":"present","copies":5,"gains":2,"gives":1,"bytesGained":700,"away":true}]}""",
            (await door.Get("/v1/cluster/moves")).Text
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"changes":[]}""")]
    [InlineData("""{"changes":[null]}""")]
    [InlineData("""{"changes":[{"node":"n2"}]}""")]
    public async Task A_body_that_makes_no_sense_is_refused(string body)
    {
        await using var door = await Door.OpenAsync();
        var reply = await Post(door, "/v1/cluster/changes", body);
        Assert.Equal((400, "invalid"), (reply.Status, reply.Problem));
        Assert.Null(door.Cluster.LastChanges);
    }

    [Theory]
    [InlineData("GET", "/v1/cluster/changes", "POST")]
    [InlineData("POST", "/v1/cluster/moves", "GET, HEAD")]
    public async Task A_wrong_method_gets_the_list_of_allowed_ones(string method, string path, string allow)
    {
        await using var door = await Door.OpenAsync();
        var reply = await door.Send(method, path);
        Assert.Equal((405, allow), (reply.Status, reply.Header("Allow")));
    }

    private static Task<Reply> Post(Door door, string target, string body, params (string, string)[] headers) =>
        door.Send("POST", target, new StringContent(body, Encoding.UTF8, "application/json"), headers);
}
