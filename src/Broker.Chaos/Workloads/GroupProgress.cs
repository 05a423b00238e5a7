using System.Diagnostics;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;

namespace Broker.Chaos.Workloads;

/// <summary>Runs the last member of a group until the group has committed all of its input.</summary>
internal static class GroupProgress
{
    private static readonly TimeSpan StallLimit = TimeSpan.FromMinutes(2);

    /// <summary>Records <see cref="Functions.GroupStuck"/> if the group's lag stops shrinking.</summary>
    /// <param name="highest">The last offset of each key.</param>
    /// <param name="member">Returns null while the client is not a member.</param>
    /// <param name="step">Joins the group, or processes and commits some records.</param>
    public static async Task FinishAsync(
        Stage stage,
        IReadOnlyDictionary<int, long> highest,
        Func<IGroupMember?> member,
        Func<Task> step,
        CancellationToken token)
    {
        long? least = null;
        for (long since = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(since) < StallLimit; await step())
        {
            token.ThrowIfCancellationRequested();
            long? lag = member() is { } current ? await FetchLagAsync(current, highest, stage.Keys) : null;
            if (lag == 0)
                return;
            if (lag < (least ?? long.MaxValue))
                (least, since) = (lag, Stopwatch.GetTimestamp());
        }

        string state = least is null ? "its offsets could not be fetched" : $"its lag is {least}";
        stage.Recorder.Record(
            Operation.Nemesis,
            OperationType.Info,
            Functions.GroupStuck,
            new Told($"the group committed nothing for {StallLimit.TotalSeconds} s at the end of the run; {state}"));
    }

    /// <returns>Null if the coordinator does not respond.</returns>
    private static async Task<long?> FetchLagAsync(
        IGroupMember member, IReadOnlyDictionary<int, long> highest, KeyTable keys)
    {
        try
        {
            var committed = await member.CommittedAsync(highest.Keys.Select(key => keys[key]));
            return highest.Sum(each => Math.Max(0, each.Value + 1 - committed.GetValueOrDefault(keys[each.Key])));
        }
        catch (InDoubtException)
        {
            return null;
        }
    }
}
