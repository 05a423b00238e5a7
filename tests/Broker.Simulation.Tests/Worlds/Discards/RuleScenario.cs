using Broker.Metadata;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Server.Discarding;
using Broker.Server.Monitoring;
using Broker.Server.Node;
using Broker.Server.Routing;
using Broker.Server.Services.Configs;
using Broker.Simulation.Tests.Worlds.Clusters;
using Broker.Simulation.Worlds;
using Broker.Simulation.Worlds.Clusters;
using Xunit;
using static Broker.Simulation.Tests.Worlds.Clusters.RoutedWorld;

namespace Broker.Simulation.Tests.Worlds.Discards;

/// <summary>Five brokers with the data that one rule deletes. It counts that data as a client would.</summary>
internal sealed class RuleScenario : IDisposable
{
    public const string Name = "t", DeadLetterTopic = "t.dlq";

    private const int Batch = 12;

    private readonly RuleCase _rule;
    private readonly DeletionLines _lines = new();
    private readonly Destination _topic;
    private readonly Destination _deadLetters;

    /// <summary>The partition that has the data: the topic's, or a coordinator's.</summary>
    private readonly PartitionId _holder;

    /// <param name="keeper">
    /// The only broker whose file keeps the data. Without one, the rule is a config, and begins with deleting.
    /// </param>
    public RuleScenario(RuleCase rule, int seed, int[] replicas, int? keeper = null)
    {
        _rule = rule;
        var options = new WorldOptions
        {
            Brokers = 5,
            HasNemesis = false,
            HasClients = false,
            HasCompaction = rule.Reason == DiscardReason.Compaction,
            HasTiering = rule.Name == "tiered",
            Settings = ["offsets.topic.replication.factor=1", "transaction.state.log.replication.factor=1"],
        };
        var world = new ClusterWorld(seed, options, _lines);
        foreach (BrokerSeat seat in world.Seats.Where(_ => keeper is not null))
            seat.Settings = [$"{rule.Setting}={(seat.Id.Value == keeper ? rule.Keeps : rule.Deletes)}"];
        Routed = new RoutedWorld(world);

        _deadLetters = Create(DeadLetterTopic, replicas, ["cleanup.policy=delete", "retention.ms=-1"]);
        _topic = Create(Name, replicas, ["segment.bytes=2048", .. rule.TopicConfigs]);
        _holder = rule.Reason == DiscardReason.Offsets ? CoordinatorOf(topics => topics.Offsets)
            : rule.Reason == DiscardReason.TransactionalIds ? CoordinatorOf(topics => topics.Transactions)
            : new(_topic.Id, 0);
        foreach (string[] config in rule.GroupConfigs.Select(each => each.Split('=')))
            Alter(ConfigResource.Group, config[0], config[1]);
        if (keeper is null)
            Set(rule.Deletes);

        // A queue's first read needs the metadata quorum.
        if (rule.IsQueue)
            Work(Settlement.Accept);
        Wait(2);
    }

    public RoutedWorld Routed { get; }

    public ClusterWorld World => Routed.World;

    /// <summary>How much data <see cref="Write"/> has added.</summary>
    public int Written { get; private set; }

    public IReadOnlyList<BrokerId> Holders => World.ReplicasOf(_holder);

    public IEnumerable<string> Lines => _lines.All.Where(line => line.Contains($"reason {_rule.Reason.Name}:"));

    /// <summary>What the leader has counted as deleted for the rule's reason.</summary>
    public long Counted => World.Seat(Leader).Node!.Replicas!.Discards.Gate.Log.TotalOf(_rule.Reason);

    public string? Pause =>
        ServicesOf(Leader).Health.Current().SingleOrDefault(each => each.Kind == DiscardMonitor.Condition)?.Message;

    public BrokerId Leader
    {
        get
        {
            Routed.Until(() => Holders.Any(Leads));
            return Holders.First(Leads);

            bool Leads(BrokerId id) => World.Seat(id) is { IsReady: true } seat
                && seat.Node!.Replicas!.Host.Find(_holder) is { Status.IsLeaderReady: true };
        }
    }

    public void Wait(int seconds) => World.RunFor(TimeSpan.FromSeconds(seconds));

    /// <summary>Cuts the data's replicas off from the other brokers, and returns once those have a leader.</summary>
    public void Split()
    {
        foreach (BrokerId near in Holders)
        {
            foreach (BrokerId far in World.Seats.Select(seat => seat.Id).Except(Holders))
            {
                World.Network.Cut(near, far);
                World.Network.Cut(far, near);
            }
        }

        Routed.Until(() => World.MetadataLeader != BrokerId.None && !Holders.Contains(World.MetadataLeader));
    }

    public void Heal()
    {
        World.Network.MendAll();
        Routed.Until(() => World.AllReady() && World.Seats.All(seat => seat.Node!.Replicas!.Discards.Gate.IsOpen));
        Wait(5);
    }

    /// <summary>Gives the only broker whose file keeps the data the file of the others.</summary>
    public void RestartWithoutLine(int keeper)
    {
        BrokerSeat seat = World.Seat(new(keeper));
        seat.Stop();
        Routed.Until(() => !seat.IsUp);
        seat.Settings = [$"{_rule.Setting}={_rule.Deletes}"];
        seat.Start();
        Heal();
    }

    public void Set(string value) => Alter(_rule.Scope, _rule.Key, value);

    /// <summary>Adds data through its leader.</summary>
    public void Write()
    {
        BrokerId leader = Leader;
        NodeServices services = ServicesOf(leader);
        if (_rule.Reason == DiscardReason.Offsets)
        {
            Assert.Equal([ErrorCode.None], Routed.Run(leader, () =>
                services.OffsetService.CommitAsync(Caller, Name, new("", null, -1), [new(Name, 0, 0, -1, "")])));
        }
        else if (_rule.Reason == DiscardReason.TransactionalIds)
        {
            Assert.Equal(ErrorCode.None, Routed.Run(leader, () =>
                services.TransactionService.InitAsync(Caller, Name, 1000, new(-1), -1)).Error);
        }
        else
        {
            OutgoingRecord record = new("key"u8.ToArray(), new byte[700]);
            for (int i = 0; i < Batch; i++)
                Assert.Null(Routed.Run(leader, () => Routed.Open(leader).ProduceAsync(_topic, [record]))[0].Error);
            if (_rule.Outcome is { } outcome)
                Assert.NotEqual(0, Work(outcome));
        }

        Written = _holder.Topic != _topic.Id || _rule.Reason == DiscardReason.Producers ? Count() : Written + Batch;
        Assert.NotEqual(0, Written);
    }

    /// <summary>How much of the data a client can still get.</summary>
    public int Count()
    {
        BrokerId leader = Leader;
        NodeServices services = ServicesOf(leader);
        if (_rule.Reason == DiscardReason.Offsets)
            return Routed.Run(leader, () => services.OffsetService.FetchAsync(Caller, Name, null, false)).Offsets.Count;
        if (_rule.Reason == DiscardReason.TransactionalIds)
            return services.TransactionService.List(Caller).States.Count;
        if (_rule.Reason == DiscardReason.Producers)
            return World.Seat(leader).Node!.Replicas!.Partitions.Find(_holder)!.Producers.Count;
        return _rule is { IsQueue: true, Outcome: not Settlement.Accept }
            ? Work(Settlement.Release) + Routed.ReadAll(leader, _deadLetters).Count
            : Routed.ReadAll(leader, _topic).Count;
    }

    public void Dispose()
    {
        Routed.Dispose();
        _lines.Dispose();
    }

    private NodeServices ServicesOf(BrokerId broker) => World.Seat(broker).Node!.Services!;

    /// <summary>Receives all available jobs, settles them, and returns their number.</summary>
    private int Work(Settlement outcome)
    {
        BrokerId leader = Leader;
        return Routed.Run(leader, async () =>
        {
            using ICallerSession worker = Routed.Open(leader);
            List<Receipt> all = [];
            for (FetchResult? page = null; page is not { Records.Count: 0 }; all.AddRange(Receipts(page)))
            {
                page = await worker.ReceiveAsync(_topic, Name, new(100, TimeSpan.FromSeconds(2)), default);
                Assert.Null(page.Error);
            }

            Assert.All(await worker.SettleAsync(Name, all, outcome), Assert.Null);
            return all.Count;
        });
    }

    private void Alter(sbyte type, string key, string value)
    {
        Routed.Until(() => World.MetadataLeader != BrokerId.None && World.Seat(World.MetadataLeader).IsThere);
        BrokerId broker = World.MetadataLeader;
        var resource = new ConfigResource(
            type, type == ConfigResource.Broker ? "" : Name, false, [new(key, ConfigOperation.Set, value)]);
        var results =
            Routed.Run(broker, () => ServicesOf(broker).ConfigAlteration.AlterAsync(Caller, [resource], false));
        Assert.Equal((ErrorCode.None, null), (results[0].Code, results[0].Message));
    }

    private Destination Create(string name, int[] replicas, string[] configs)
    {
        var first = new BrokerId(replicas[0]);
        var spec = new TopicWish(
            name, TopicId.Empty, -1, -1, [new(0, [.. replicas.Select(id => new BrokerId(id))])],
            [.. configs.Select(each => each.Split('=')).Select(at => KeyValuePair.Create(at[0], (string?)at[1]))]);
        var created = Routed.Run(first, () => ServicesOf(first).TopicService.CreateAsync(Caller, [spec], false));
        Assert.Equal(ErrorCode.None, created[0].Code);
        return Routed.Run(first, async () => await Routed.Open(first).ResolveAsync(name, AclOperation.Describe)).Value!;
    }

    private PartitionId CoordinatorOf(Func<Server.Services.CoordinatorTopics, Server.Coordination.InternalTopic> choose)
    {
        BrokerId first = World.Seats[0].Id;
        TopicImage topic =
            Routed.Run(first, async () => await choose(ServicesOf(first).CoordinatorTopics).EnsureAsync()).Topic!;
        return new(topic.Id, Server.Coordination.KeyPartitions.Of(Name, topic.Partitions.Count));
    }

    private sealed class DeletionLines : StringWriter
    {
        public List<string> All { get; } = [];

        public override void WriteLine(string? value)
        {
            if (value?.Contains(": deleted ", StringComparison.Ordinal) == true)
                All.Add(value);
        }
    }
}
