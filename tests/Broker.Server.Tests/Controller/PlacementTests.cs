using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>Which brokers the metadata leader gives replicas to.</summary>
public sealed class PlacementTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    // Made where it is used, on the one thread.
    private ControllerBench Bench => field ??= new ControllerBench();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void A_broker_that_was_just_killed_gets_nothing_though_it_is_not_fenced_yet() => OneThread.Run(async () =>
    {
        await StartAsync();
        Bench.Unreachable.Add(new BrokerId(2));
        TopicImage topic = await CreateAsync();
        Assert.True(Bench.Group.Image.IsAlive(new BrokerId(2)));
        Assert.All(topic.Partitions, partition => Assert.DoesNotContain(new BrokerId(2), partition.Replicas));
    });

    [Theory]
    [InlineData(10, 81, false)]
    [InlineData(10, 80, true)]
    [InlineData(90, 92, true)]
    [InlineData(98, 100, false)]
    public void A_disk_that_is_nearly_full_gets_nothing_unless_all_are(int others, int percent, bool isUsed) =>
        OneThread.Run(async () =>
        {
            await StartAsync();
            foreach (BrokerId broker in ControllerBench.Brokers)
            {
                var heartbeat = new BrokerHeartbeat(broker, Bench.Details[broker].Process, [], Leaving: false)
                {
                    DiskPercent = broker.Value == 2 ? percent : others,
                };
                await Bench.Routes[broker].AskAsync(heartbeat, Patience, Token);
            }

            TopicImage topic = await CreateAsync();
            Assert.Equal(isUsed, topic.Partitions.Any(partition => partition.Replicas.Contains(new BrokerId(2))));
        });

    [Fact]
    public void Only_explicit_assignments_are_pinned() => OneThread.Run(async () =>
    {
        await StartAsync();
        TopicWish manual = ControllerBench.Wish("manual") with
        {
            Partitions = -1,
            ReplicationFactor = -1,
            Assignments = [new(0, [new(1)])],
            Configs = [],
        };
        ControllerRequest[] requests =
        [
            new CreateTopics([manual], ValidateOnly: false),
            new CreatePartitions([new PartitionsWish("manual", 2, [])], ValidateOnly: false),
            new CreatePartitions([new PartitionsWish("manual", 3, [[new(1)]])], ValidateOnly: false),
            new ReassignPartitions([new ReassignmentWish("manual", 1, [new(1)]) { Pin = PinChange.Keep }]),
        ];
        foreach (ControllerRequest request in requests)
            await Bench.Routes[new BrokerId(2)].AskAsync(request, Patience, Token);
        Assert.Equal([true, false, true], Bench.Group.Image.Topics["manual"].Partitions.Select(each => each.IsPinned));
    });

    [Fact]
    public void A_broker_that_is_drained_gets_nothing_until_it_is_to_stay() => OneThread.Run(async () =>
    {
        await StartAsync();
        Assert.Equal(ControllerFault.None, (await MarkAsync(2, true)).Fault);
        TopicImage topic = await CreateAsync();
        Assert.All(topic.Partitions, partition => Assert.DoesNotContain(new BrokerId(2), partition.Replicas));
        Assert.Equal(ControllerFault.None, (await MarkAsync(2, false)).Fault);
        Assert.False(Bench.Group.Image.IsDraining(new BrokerId(2)));
    });

    [Fact]
    public void A_mark_that_can_not_be_is_refused_and_one_that_is_only_tried_is_not_set() => OneThread.Run(async () =>
    {
        await StartAsync();
        (ControllerFault Fault, Refusal? Refusal) answer = await MarkAsync(9, true);
        Assert.Equal(ControllerFault.Refused, answer.Fault);
        Assert.Contains("Broker 9 is not registered", answer.Refusal!.Message, StringComparison.Ordinal);
        Assert.Equal(ControllerFault.None, (await MarkAsync(2, true, validateOnly: true)).Fault);
        Assert.False(Bench.Group.Image.IsDraining(new BrokerId(2)));
    });

    private async Task StartAsync()
    {
        Bench.Group.Lead(new BrokerId(1));
        await Bench.RegisterAllAsync();
    }

    private async Task<TopicImage> CreateAsync()
    {
        var wish = ControllerBench.Wish("orders", 12) with { ReplicationFactor = 1 };
        Task<ImmutableArray<TopicAnswer>> creating = Bench.ClientOf(new BrokerId(3))
            .CreateTopicsAsync([wish], false, Patience, Token);
        Bench.LeadAll("orders");
        Assert.Equal(ControllerFault.None, Assert.Single(await Bench.RunAsync(creating)).Fault);
        return Bench.Group.Image.FindTopic("orders")!;
    }

    private Task<(ControllerFault Fault, Refusal? Refusal)> MarkAsync(
        int broker, bool isDraining, bool validateOnly = false) =>
        Bench.RunAsync(Bench.ClientOf(new BrokerId(3)).AlterBrokerConfigsAsync(
            new BrokerConfigWish(new BrokerId(broker), false, [], isDraining), validateOnly, Patience, Token));
}
