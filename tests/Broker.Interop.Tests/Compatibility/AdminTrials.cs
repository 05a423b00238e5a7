using Broker.Interop.Tests.Clients;
using Broker.Interop.Tests.Readers;
using Xunit;

namespace Broker.Interop.Tests.Compatibility;

/// <summary>Topics and groups are looked after.</summary>
internal static class AdminTrials
{
    public const string Describe = "list and describe groups";

    private const string Retention = "retention.ms";
    private const string Pace = "leader.rebalance.rate";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private static readonly SemaphoreSlim OneByOne = new(1);

    public static IEnumerable<Capability> All { get; } =
    [
        new("create, expand and delete topics", ChangeTopicAsync),
        new("describe and alter topic configs", ChangeConfigsAsync),
        new("describe and alter broker configs", ChangeBrokerAsync),
        new("delete records", DeleteRecordsAsync),
        new(Describe, DescribeGroupAsync),
        new("delete groups", DeleteGroupAsync),
    ];

    private static async Task ChangeTopicAsync(Trial trial)
    {
        await trial.LoseBrokerAsync();
        await HaveAsync(trial, 2, () =>
            trial.Client.CreateTopicAsync(trial.Topic, 2, 3, new Dictionary<string, string>()));
        await HaveAsync(trial, 5, () => trial.Client.AddPartitionsAsync(trial.Topic, 5));
        await Deadline.UntilAsync("five partitions", Limit, async () =>
            (await trial.Client.DescribeAsync(trial.Topic)).Count == 5);

        await HaveAsync(trial, 0, () => trial.Client.DeleteTopicAsync(trial.Topic));
        await Deadline.UntilAsync("the topic to be gone", Limit, async () =>
            (await trial.Witness.DescribeAsync(trial.Topic)).Count == 0);
    }

    /// <summary>A program that has to ask again looks first: what was not answered may have been done.</summary>
    private static Task HaveAsync(Trial trial, int partitions, Func<Task> ask) => trial.InsistAsync(async () =>
    {
        if ((await trial.Witness.DescribeAsync(trial.Topic)).Count != partitions)
            await ask();
    });

    private static async Task ChangeConfigsAsync(Trial trial)
    {
        await trial.FillAsync(1, 0);
        await SetAsync("86400000");
        await trial.LoseBrokerAsync();
        await ShowsAsync("86400000");
        await SetAsync("3600000");
        await ShowsAsync("3600000");

        Task SetAsync(string value) => trial.InsistAsync(() => trial.Client.ReplaceConfigsAsync(
            trial.Topic, new Dictionary<string, string> { [Retention] = value }));

        async Task ShowsAsync(string value)
        {
            foreach (IStockClient client in new[] { trial.Client, trial.Witness })
                Assert.Equal(value, (await trial.InsistAsync(() => client.ConfigsAsync(trial.Topic)))[Retention]);
        }
    }

    private static async Task ChangeBrokerAsync(Trial trial)
    {
        await trial.LoseBrokerAsync();

        // There are more clients than brokers, and each replaces all that is set.
        int broker = trial.Survivor;
        await OneByOne.WaitAsync();
        try
        {
            await trial.InsistAsync(() => trial.Client.ReplaceBrokerConfigsAsync(
                broker, new Dictionary<string, string> { [Pace] = "21" }));

            foreach (IStockClient client in new[] { trial.Client, trial.Witness })
                Assert.Equal("21", (await trial.InsistAsync(() => client.BrokerConfigsAsync(broker)))[Pace]);
        }
        finally
        {
            await trial.InsistAsync(() =>
                trial.Witness.ReplaceBrokerConfigsAsync(broker, new Dictionary<string, string>()));
            OneByOne.Release();
        }
    }

    private static async Task DeleteRecordsAsync(Trial trial)
    {
        await trial.FillAsync(1, 10);
        await trial.LoseBrokerAsync();
        await trial.InsistAsync(() => trial.Client.DeleteRecordsAsync(trial.Topic, 0, 6));

        Assert.Equal(6, (await trial.InsistAsync(() => trial.Witness.OffsetsAsync(trial.Topic, 0, 0))).Earliest);
    }

    private static async Task DescribeGroupAsync(Trial trial)
    {
        using Reader member = await WithMemberAsync(trial);
        await trial.LoseBrokerAsync(member);

        // Who commits is back: kafkajs may look for the next coordinator for longer than its session lasts.
        await trial.CommitAsync(member, 0, 1);
        Task<GroupDescription> AskAsync() => trial.InsistAsync(() => trial.Client.DescribeGroupAsync(trial.Group));

        // A client may join anew behind that, and is missed for a while as the member that it was.
        var expected = new GroupDescription("Stable", 1);
        if (trial.HasLostBroker)
            await Deadline.UntilAsync("the group to be stable", Limit, async () => await AskAsync() == expected);
        Assert.Equal(expected, await AskAsync());
    }

    private static async Task DeleteGroupAsync(Trial trial)
    {
        using (Reader member = await WithMemberAsync(trial))
        {
            await member.CommitAsync(0, 1);
            await member.LeaveAsync();
        }

        await trial.LoseBrokerAsync();
        await trial.InsistAsync(async () =>
        {
            // What was not answered may have been done.
            if (await trial.HasCommittedAsync(0))
                await trial.Client.DeleteGroupAsync(trial.Group);
        });
        await trial.CommittedAsync(0, Confluent.Kafka.Offset.Unset);
    }

    private static async Task<Reader> WithMemberAsync(Trial trial)
    {
        await trial.FillAsync(1, 1);
        Reader member = await trial.ReadAsync();
        await Reader.UntilAsync("a member to be there", () => member.Assigned.Count == 1, member);
        return member;
    }
}
