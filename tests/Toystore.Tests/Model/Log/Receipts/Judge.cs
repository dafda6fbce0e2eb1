namespace Toystore.Tests.Model.Log.Receipts;

/// <summary>Judges the replies against the final list, which gives the order of all pushes that have run.</summary>
internal static class Judge
{
    public static string? Violation(List<Call> calls, List<int> list)
    {
        var merged = calls.Where(static call => call.Outcome == Outcome.Merged).SelectMany(PushesOf);
        if (list.Concat(merged).CountBy(static id => id).Any(static each => each.Value > 1))
        {
            return "a push runs twice";
        }

        var answered = calls.FindAll(static call => call.Outcome == Outcome.Answered);
        foreach (var call in answered)
        {
            var replies = call.Done!.Replies;
            if (call.Operations.Zip(replies).Any(each => each.First.Pushes && list.ElementAtOrDefault(each.Second - 1) != each.First.Id))
            {
                return $"an answered push is lost: {call}";
            }

            var found = call.Operations[0].Pushes ? replies[0] - 1 : replies[0];
            if (answered.Exists(other => other.End < call.Begin && other.Done!.Replies[^1] > found))
            {
                return $"a reply is stale: {call}";
            }

            if (call.Earlier.Any(earlier => earlier.Outcome == Outcome.Answered && earlier.Done!.Replies[^1] > found))
            {
                return $"replies are out of order: {call}";
            }
        }

        // A push with an unknown outcome may be missing, but it must not follow a later one of its connection.
        var places = list.Index().ToDictionary(static each => each.Item, static each => each.Index);
        foreach (var call in calls.Except(calls.Select(static call => call.Previous)))
        {
            var order = call!.Earlier.Append(call).SelectMany(PushesOf).Where(places.ContainsKey).Select(id => places[id]).ToList();
            if (!order.SequenceEqual(order.Order()))
            {
                return $"pushes are out of order: up to {call}";
            }
        }

        return null;
    }

    private static IEnumerable<int> PushesOf(Call call) => call.Operations.Where(static each => each.Pushes).Select(static each => each.Id);
}
