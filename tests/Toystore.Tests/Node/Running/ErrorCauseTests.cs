using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Node;
using Toystore.Node.Clients;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>The causes of errors: which word a Redis client gets, and what is left of a cause after the way between nodes.</summary>
public sealed class ErrorCauseTests
{
    private const string Started =
        "This node has just started, and takes no write before it has heard from another member; nothing was written.";

    [Fact]
    public void An_error_keeps_its_cause_its_code_and_its_limit_whatever_its_text()
    {
        ErrorCause?[] causes = [null, .. Enum.GetValues<ErrorCause>()];
        SizeExcess?[] excesses = [null, SizeExcess.OfValue, new(Limit: null, " (in SET é)"), new("At most 5 €.", " (in GET k)")];
        var errors =
            from cause in causes
            from code in Enum.GetValues<RefusalCode>()
            from excess in excesses
            select new Reply.Error("ERR anything")
            {
                Cause = cause,
                Code = code,
                Excess = excess,
            };
        Assert.All(errors, static error =>
        {
            Assert.Equal(error, Passed(error));
            Assert.Equal(error, Assert.IsType<Reply.Array>(Passed(new Reply.Array([error]))).Items[0]);
            Assert.InRange(OperationCodec.Encode([error]).Length - 1, 0, OperationCodec.SizeBound(error));
        });
    }

    [Theory]
    [InlineData("CLUSTERDOWN Too few owners.")]
    [InlineData("UNKNOWN It may or may not have been done.")]
    [InlineData("OOM A collection has to fit into 64 MiB.")]
    [InlineData($"TRYAGAIN {Started}")]
    public void The_error_of_a_script_gets_no_cause_from_its_text(string text) =>
        Assert.Equal(new Reply.Error(text), Passed(new Reply.Error(text)));

    [Fact]
    public void A_script_cannot_forge_the_reply_of_a_skipped_operation() =>
        Assert.Equal(
            [true, false],
            OperationCodec
                .DecodeReplies(
                    OperationCodec.Encode([Reply.SendAgain.Instance, new Reply.Error("TRYAGAIN The leader did not get to this request.")])
                )!
                .Select(static reply => reply is Reply.Skipped)
        );

    [Fact]
    public void A_cause_of_a_later_release_is_an_unknown_outcome_and_its_code_is_none()
    {
        var bytes = OperationCodec.Encode([Errors.Of(Refusals.Stopped)]).ToArray();
        bytes[^3] = 200;
        bytes[^2] = 200;
        var error = Assert.IsType<Reply.Error>(Assert.Single(OperationCodec.DecodeReplies(bytes)!));
        Assert.Equal((ErrorCause.Unknown, RefusalCode.None), (error.Cause, error.Code));
    }

    [Fact]
    public void A_refusal_of_a_peer_is_the_same_error_as_one_of_this_node()
    {
        WriteOutcome.NotDone[] refusals = [Refusals.LateWrite, Refusals.OwnersChanged, Refusals.Stopped, Refusals.TooManySiblings];
        Assert.Equal(["TRYAGAIN", "TRYAGAIN", "TRYAGAIN", "ERR"], refusals.Select(static refusal => WordOf(Errors.Of(refusal))));
        Assert.All(refusals, static refusal =>
        {
            var writer = new FrameWriter();
            OutcomeCodec.Write(writer, refusal);
            var reader = new ByteReader(writer.Written);
            Assert.Equal(Errors.Of(refusal), Errors.Of(OutcomeCodec.WriteOutcome(ref reader)!));
            Assert.Equal(Errors.Of(refusal), Passed(Errors.Of(refusal)));
        });
    }

    [Fact]
    public void A_transient_refusal_of_elements_is_unavailable_and_not_overloaded() =>
        Assert.Equal(
            new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, Started),
            CollectionStore.OutcomeOf(Passed(Errors.Of(Refusals.JustStarted)))
        );

    [Fact]
    public async Task A_node_that_is_starting_says_to_try_again()
    {
        var store = new WaitingStore("The node is starting.");
        var cancel = TestContext.Current.CancellationToken;
        Reply[] errors =
        [
            Errors.Of(await store.GetAsync("k", null, cancel)),
            Errors.Of(await store.DeleteAsync("k", null, cancel)),
            Errors.Of(await store.ListAsync(null, cancel)),
        ];
        Assert.All(errors, static error => Assert.Equal("TRYAGAIN The node is starting.", ((Reply.Error)error).Text));
    }

    [Theory]
    [InlineData(Passage.Overload, Passage.Overload, "TRYAGAIN")]
    [InlineData(Passage.Refuse, Passage.Overload, "TRYAGAIN")]
    [InlineData(Passage.Refuse, Passage.Refuse, "CLUSTERDOWN")]
    [InlineData(Passage.LoseRequest, Passage.LoseRequest, "TRYAGAIN")] // a timeout is no evidence
    [InlineData(Passage.LoseRequest, Passage.LoseRequest, "CLUSTERDOWN", true)]
    public void A_read_is_CLUSTERDOWN_only_if_too_few_owners_can_be_reached(
        Passage toSecond,
        Passage toThird,
        string word,
        bool isSilent = false
    ) =>
        TestCluster.Run(async cluster =>
        {
            cluster.Link(0, 1).IsSilent = cluster.Link(0, 2).IsSilent = isSilent;
            cluster.Link(0, 1).Rule = _ => toSecond;
            cluster.Link(0, 2).Rule = _ => toThird;
            Assert.Equal(word, WordOf(Errors.Of(Assert.IsType<ReadOutcome.Unavailable>(await cluster[0].GetAsync("k")))));
        });

    [Fact]
    public void A_read_that_waits_for_the_disk_of_its_own_node_says_to_try_again() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1), async cluster =>
        {
            cluster.Nodes[0].Store.HoldReads();
            Assert.Equal(Errors.Of(Refusals.SlowDisk), Errors.Of(await cluster[0].GetAsync("k")));
            cluster.Nodes[0].Store.ReleaseReads();
        });

    private static Reply Passed(Reply reply) => OperationCodec.DecodeReplies(OperationCodec.Encode([reply]))![0];

    private static string WordOf(Reply error) => ((Reply.Error)error).Text.Split(' ')[0];
}
