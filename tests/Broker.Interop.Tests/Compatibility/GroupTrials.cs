using Broker.Interop.Tests.Readers;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>Members share the work, and are told what is theirs.</summary>
internal static class GroupTrials
{
    private const int Partitions = 4;

    public static IEnumerable<Capability> All { get; } =
    [
        new("rebalance after a member fails", LoseMemberAsync),
        new("eager rebalance", RebalanceEagerlyAsync),
        new("cooperative rebalance", RebalanceCooperativelyAsync),
        new("static membership", ReturnAsync),
        new("consumer protocol (KIP-848)", ShareByCoordinatorAsync),
    ];

    private static async Task LoseMemberAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 2);
        using Reader one = await trial.ReadAsync();
        using (Reader two = await trial.ReadAsync())
        {
            await SharedAsync(one, two);
            await trial.LoseBrokerAsync(one, two);
        }

        await Reader.UntilAsync("one member to have all of the work", () => one.Assigned.Count == Partitions, one);
        int before = one.Read.Count;
        await trial.AddAsync(trial.Topic, Partitions, 1);
        await Reader.UntilAsync(
            "a record of each partition",
            () => one.Read.Skip(before).Select(each => each.Partition).Distinct().Count() == Partitions, one);
    }

    private static async Task RebalanceEagerlyAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 0);
        using Reader one = await trial.ReadAsync();
        await Reader.UntilAsync("all of the work", () => one.Assigned.Count == Partitions, one);
        await trial.LoseBrokerAsync(one);
        using Reader two = await trial.ReadAsync();
        await SharedAsync(one, two);

        Assert.Equal(Partitions, one.Rebalances.First(each => !each.Gives).Partitions.Count);
    }

    private static async Task RebalanceCooperativelyAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 0);
        using Reader one = await trial.ReadAsync(cooperative: true);
        await Reader.UntilAsync("all of the work", () => one.Assigned.Count == Partitions, one);
        await trial.LoseBrokerAsync(one);
        using Reader two = await trial.ReadAsync(cooperative: true);
        await SharedAsync(one, two);

        Assert.Equal(
            Partitions / 2, one.Rebalances.Where(each => !each.Gives).Sum(each => each.Partitions.Count));
    }

    private static async Task ReturnAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 0);
        using Reader one = await trial.ReadAsync(instance: "one");
        int[] before;
        int told;
        using (Reader two = await trial.ReadAsync(instance: "two"))
        {
            await SharedAsync(one, two);
            before = [.. two.Assigned];
            told = one.Rebalances.Count;

            // This waits for all other trials, which can take longer than the session of a stopped member.
            await trial.LoseBrokerAsync(one, two);
        }

        using Reader again = await trial.ReadAsync(instance: "two");
        await Reader.UntilAsync("the same work", () => again.Assigned.SequenceEqual(before), one, again);
        Assert.Equal(told, one.Rebalances.Count);
    }

    private static async Task ShareByCoordinatorAsync(Trial trial)
    {
        await trial.FillAsync(Partitions, 2);
        using Reader one = await trial.ReadAsync(newer: true);
        using (Reader two = await trial.ReadAsync(newer: true))
        {
            await SharedAsync(one, two);
            await trial.LoseBrokerAsync(one, two);
            await trial.LeaveAsync(two);
        }

        await Reader.UntilAsync("one member to have all of the work", () => one.Assigned.Count == Partitions, one);
        int before = one.Read.Count;
        await trial.AddAsync(trial.Topic, Partitions, 1);
        await Reader.UntilAsync("a record of each partition", () => one.Read.Count >= before + Partitions, one);
    }

    private static Task SharedAsync(Reader one, Reader two) => Reader.UntilAsync(
        "two members to share the work",
        () => one.Assigned.Count == Partitions / 2 && two.Assigned.Count == Partitions / 2
            && !one.Assigned.Intersect(two.Assigned).Any(),
        one, two);
}
