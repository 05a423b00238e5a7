using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Simulation.Worlds.Sites;

namespace Broker.Simulation.Worlds.Disasters.Applications;

/// <summary>Producers, consumers and a worker that nobody restarts or tells about a disaster.</summary>
internal sealed class RunningApplications(BucketWorld world)
{
    public static readonly TopicPartition[] Events = [new("events", 0), new("events", 1)];
    public static readonly TopicPartition[] Payments = [new("payments", 0), new("payments", 1)];
    public static readonly TopicPartition Jobs = new("jobs", 0);
    public static readonly TopicPartition[] Partitions = [.. Events, .. Payments, Jobs];

    /// <summary>Fewer internal partitions make a seed faster.</summary>
    public static readonly string[] Settings =
        ["offsets.topic.num.partitions=2", "transaction.state.log.num.partitions=2"];

    private const sbyte GroupResource = 32;

    private static readonly (string, string)[] CommonConfigs = [("segment.bytes", "8192"), ("retention.ms", "-1")];

    private readonly Dictionary<string, TopicId> _ids = [];

    public MessageLedger Ledger { get; } = new(world);

    public List<Router> Writers { get; } = [];

    public List<IReceiver> Receivers { get; } = [];

    /// <summary>How many acknowledged records the disasters have taken.</summary>
    public int Lost { get; private set; }

    public PartitionId IdOf(TopicPartition partition) => new(_ids[partition.Topic], partition.Partition);

    /// <summary>Creates the topics, and runs until every application has worked. False after a violation.</summary>
    public bool Begin(Site site)
    {
        string group = world.OneOf(Jobs.Topic, "workers");
        var admin = new Router(world, "admin", knowsEpochs: false);
        Task created = admin.Process.Begin(() => SetUpAsync(admin, site, group));
        if (!world.Await("the applications' topics", () => created.IsCompleted))
            return false;

        AddWriter("producer", router => new Producer(router, Ledger, [.. Events, Jobs], restartChance: 0).RunAsync());
        AddWriter("restarter", router => new Producer(router, Ledger, Events, restartChance: 0.1).RunAsync());
        AddWriter("transactor-1", router => new Transactor(router, Ledger, Payments, isVersion2: false).RunAsync());
        AddWriter("transactor-2", router => new Transactor(router, Ledger, Payments, isVersion2: true).RunAsync());
        AddConsumer("epoch-reader", world.OneOf(Events), knowsEpochs: true);
        AddConsumer("offset-reader", world.OneOf(Events), knowsEpochs: false);
        AddConsumer("group", world.OneOf(Events), world.Queue.Chance(0.5), hasGroup: true);
        foreach (TopicPartition partition in Payments)
            AddConsumer($"committed-reader-{partition.Partition}", partition, world.Queue.Chance(0.5));
        var router = new Router(world, group, knowsEpochs: false);
        var worker = new Worker(router, Ledger, Jobs, _ids[Jobs.Topic]);
        Receivers.Add(worker);
        router.Process.Begin(worker.RunAsync);

        world.RunFor(TimeSpan.FromSeconds(3));
        return Ledger.HasCommits = Check(new(site.Hosts[0].Group!.Image.ClusterId));
    }

    /// <summary>Waits until writes resume, and audits the cluster. False after a violation.</summary>
    public bool Check(Remains remains)
    {
        int lost = new Audit(world, this, remains).Run();
        world.Note($"the audit finds {lost} records lost");
        Lost += lost;
        return world.Findings.First is null;
    }

    private void AddWriter(string name, Func<Router, Task> run)
    {
        var router = new Router(world, name, knowsEpochs: world.Queue.Chance(0.5));
        Writers.Add(router);
        router.Process.Begin(() => run(router));
    }

    private void AddConsumer(string name, TopicPartition partition, bool knowsEpochs, bool hasGroup = false)
    {
        var router = new Router(world, name, knowsEpochs);
        Consumer consumer =
            new(router, Ledger, partition) { ReadsCommitted = Payments.Contains(partition), HasGroup = hasGroup };
        Receivers.Add(consumer);
        router.Process.Begin(consumer.RunAsync);
    }

    /// <param name="group">With the topic's name, the jobs are in a queue. Otherwise it is a share group.</param>
    private async Task SetUpAsync(Router admin, Site site, string group)
    {
        (string, string)[] tiered = site.Hosts[0].Options.RemoteStorage.IsEnabled
            ? [("remote.storage.enable", "true"), ("local.retention.bytes", "0")]
            : [];
        await CreateAsync(Events, world.OneOf([], [("cleanup.policy", "compact")], tiered));
        await CreateAsync(Payments, world.OneOf([], [], tiered));
        await CreateAsync([Jobs], group == Jobs.Topic ? [(QueueConfigs.IsQueue, "true")] : []);

        var alter = new IncrementalAlterConfigsRequest();
        alter.Resources.Add(new()
        {
            ResourceType = GroupResource,
            ResourceName = group,
            Configs =
            {
                new() { Name = ShareConfigTable.AutoOffsetReset, Value = "earliest" },
                new() { Name = ShareConfigTable.DeliveryCountLimit, Value = "100" },
                new() { Name = ShareConfigTable.LockDurationMs, Value = "3000" },
            },
        });
        Require((await admin.ToAnyAsync(alter, 1))?.Responses[0].ErrorCode);

        async Task CreateAsync(TopicPartition[] partitions, (string Name, string Value)[] configs)
        {
            var request = new CreateTopicsRequest { TimeoutMs = 3000 };
            CreateTopicsRequest.CreatableTopic topic = request.Topics.Add();
            (topic.Name, topic.NumPartitions) = (partitions[0].Topic, partitions.Length);
            topic.ReplicationFactor = (short)Math.Min(3, site.Ids.Length);
            foreach ((string name, string value) in configs.Concat(CommonConfigs))
                topic.Configs.Add(new() { Name = name, Value = value });
            world.Note($"creates {topic.Name} with {string.Join(' ', configs)}");
            CreateTopicsResponse? response = await admin.ToAnyAsync(request, 7);
            Require(response?.Topics[0].ErrorCode);
            _ids[topic.Name] = response?.Topics[0].TopicId ?? default;
        }

        void Require(ErrorCode? error)
        {
            if (error != ErrorCode.None)
                admin.Process.Complain($"the setup fails without a fault: {error}");
        }
    }
}
