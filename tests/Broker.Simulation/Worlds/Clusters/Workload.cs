using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Simulation.Clients;
using Broker.Simulation.Clients.Admins;
using Broker.Simulation.Clients.Queues;
using Broker.Simulation.Invariants.Clients;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>The clients of a world, and what they do.</summary>
internal sealed class Workload
{
    private const string Drainer = "drainer";

    private readonly ClusterWorld _world;
    private readonly List<BrokerId> _brokers;
    private readonly List<KafkaClient> _clients = [];
    private readonly List<ProducerClient> _producers = [];
    private readonly List<Task> _running = [];
    private readonly List<TopicLedger> _topics = [];
    private readonly List<CommitterClient> _committers = [];
    private readonly List<(KafkaClient Client, Func<bool, Task> Run)> _members = [];
    private readonly GroupLedger _shared;
    private readonly GroupLedger _balanced;
    private readonly List<TransferClient> _transfers = [];
    private DrainerClient? _drainer;
    private KeyedClient? _keyed;
    private ElectorClient? _elector;
    private FinalizerClient? _finalizer;
    private LookUpClient? _lookUps;
    private bool _isOver;
    private bool _isSharing;
    private int _verifiers;

    public Workload(ClusterWorld world)
    {
        _world = world;
        _brokers = [.. world.Seats.Select(seat => seat.Id)];
        _shared = new GroupLedger("shared", ClusterWorld.OffsetsPartitions, world.Findings);
        _balanced = new GroupLedger("balanced", ClusterWorld.OffsetsPartitions, world.Findings, hasEpochs: true);
    }

    public IReadOnlyList<KafkaClient> Clients => _clients;

    public IReadOnlyList<TopicLedger> Topics => _topics;

    /// <summary>Who writes to a compacted topic, where there is one.</summary>
    public KeyedClient? Keyed => _keyed;

    public QueueWorkload? Queues { get; private set; }

    /// <summary>Transactions that were answered as committed.</summary>
    public int Transfers => _transfers.Sum(transfers => transfers.Committed);

    public int LookUps => _lookUps?.Checked ?? 0;

    public int Acknowledged => _producers.Sum(producer => producer.Acknowledged);

    /// <summary>Every client has noticed that it is over.</summary>
    public bool IsIdle => _running.TrueForAll(task => task.IsCompleted);

    /// <summary>What the verification is at.</summary>
    public string Doing { get; private set; } = "nothing";

    public void Begin()
    {
        KafkaClient admin = Add("admin");
        _running.Add(admin.Begin(NewAdmin(admin, HaveAllHeard, () => _isOver).RunAsync));
        for (int i = _world.Queue.Random.Next(1, 4); i > 0; i--)
        {
            ProducerClient producer = NewProducer(Add($"producer-{i}"));
            _running.Add(_clients[^1].Begin(producer.RunAsync));
        }

        for (int i = _world.Queue.Random.Next(1, 3); i > 0; i--)
        {
            ConsumerClient consumer = NewConsumer(Add($"consumer-{i}"));
            _running.Add(_clients[^1].Begin(consumer.RunAsync));
        }

        if (_world.HasShortLogs)
        {
            KafkaClient eraser = Add("eraser");
            var erasing = new EraserClient(eraser, _world.Invariants, Choose, () => _isOver)
            {
                Look = NewConsumer(Add("onlooker")).LookAsync,
                Asks = _world.Faults.Asked,
            };
            _running.Add(eraser.Begin(erasing.RunAsync));
        }

        BeginGroups();
        if (_world.Options.AltersConfigs)
        {
            var configurer = new ConfigurerClient(Add("configurer"), ChooseTopic, () => _isOver);
            _running.Add(_clients[^1].Begin(configurer.RunAsync));
            var settings = new SettingsClient(Add("settings"), () => _isOver);
            _running.Add(_clients[^1].Begin(settings.RunAsync));
        }

        for (int i = _world.Options.HasTransactions ? 2 : 0; i > 0; i--)
        {
            var transfers = new TransferClient(
                Add($"transfers-{i}"), $"id-{i}", renews: i == 2, () => _isOver);
            _transfers.Add(transfers);
            _running.Add(_clients[^1].Begin(transfers.RunAsync));
        }

        if (_world.Options.HasCompaction)
            BeginKeys();
        if (_world.Options.HasQueues)
            BeginQueues();
        if (_world.Options.HasMoves)
            BeginMoves();
        if (_world.Options.HasTiering)
            BeginTiering();

        if (_world.Options.HasDrains)
        {
            _drainer = NewDrainer(Add(Drainer));
            _running.Add(_clients[^1].Begin(_drainer.RunAsync));
        }
    }

    public void Stop() => _isOver = true;

    /// <summary>After a stop, starts another producer and consumer, until the next stop.</summary>
    public void Resume()
    {
        _isOver = false;
        ProducerClient producer = NewProducer(Add("late-producer"));
        _running.Add(_clients[^1].Begin(producer.RunAsync));
        ConsumerClient consumer = NewConsumer(Add("late-consumer"));
        _running.Add(_clients[^1].Begin(consumer.RunAsync));
    }

    /// <summary>Asks for one move until somebody answers; completes when it is granted.</summary>
    public Task Move(PartitionLedger partition, IReadOnlyList<BrokerId> target)
    {
        var mover = new MoverClient(Add("operator"), _world.Seats.Count, Choose, () => _isOver);
        return _clients[^1].Begin(() => mover.InsistAsync(partition, target));
    }

    /// <summary>Completes when a broker says that it has no room for a replica.</summary>
    public Task UntilFull(PartitionLedger partition, BrokerId broker)
    {
        KafkaClient client = Add("surveyor");
        return client.Begin(() => new SurveyClient(client).UntilFullAsync(partition, broker));
    }

    /// <summary>Insists that a broker has no replica any more, until that is so.</summary>
    public Task Empty(BrokerId broker, Func<bool> isEmpty) =>
        _clients.Single(client => client.Name == Drainer).Begin(() => _drainer!.EmptyAsync(broker, isEmpty));

    /// <summary>The partitions of all topics that nobody is deleting.</summary>
    public List<PartitionLedger> Live() =>
        [.. _topics.Where(topic => !topic.IsGoing).SelectMany(topic => topic.Partitions)];

    /// <summary>
    /// Every partition of every topic takes a record of an idempotent producer and shows all that it ever promised.
    /// </summary>
    public Task Verify()
    {
        KafkaClient client = Add($"verifier-{++_verifiers}");
        return client.Begin(() => VerifyAsync(client));
    }

    /// <summary>The brokers that clients choose from, and whose views are verified. At first, all.</summary>
    public void UseOnly(IEnumerable<BrokerId> brokers)
    {
        _brokers.Clear();
        _brokers.AddRange(brokers);
    }

    public Task CreateTopic()
    {
        KafkaClient client = Add("creator");
        var admin = new AdminClient(client, _topics, () => false, () => false) { FewestReplicas = 3, Prefix = "late" };
        return client.Begin(admin.CreateAsync);
    }

    /// <summary>Includes a topic that a scenario created in later verifications.</summary>
    public void Adopt(TopicLedger topic) => _topics.Add(topic);

    public KafkaClient Add(string name)
    {
        var client = new KafkaClient(name, _world.ClientNetwork, _brokers, _world.Findings)
        {
            MayReadRemotely = _world.Options.HasTiering,
        };
        _clients.Add(client);
        return client;
    }

    public string Describe() => $"{_topics.Count(topic => !topic.IsGoing)} topics, {_running.Count(
        task => !task.IsCompleted)} clients still run";

    private void BeginKeys()
    {
        _keyed = new KeyedClient(Add("keyed"), () => _isOver);
        _running.Add(_clients[^1].Begin(_keyed.RunAsync));
        List<string> own = [];
        if (_world.Options.HasGroups)
            own.Add(InternalTopics.ConsumerOffsets);
        if (_world.Options.HasTransactions)
            own.Add(InternalTopics.TransactionState);
        var shortener = new ShortenerClient(Add("shortener"), own, () => _isOver);
        _running.Add(_clients[^1].Begin(shortener.RunAsync));
    }

    private void BeginQueues()
    {
        Queues = new QueueWorkload(Add, _world.Options.HasQueueTransactions, (broker, partition) =>
            _world.Seat(broker).Cluster is { } view && view.Image.FindTopic(partition.Topic) is { } topic
                && view.LeaderOf(topic, partition.Index) is var leader && leader.Leader == broker
                ? leader.Epoch.Value
                : null)
        {
            IsOrdered = _world.Seed % 2 == 1,
        };
        _running.Add(Queues.Run(() => _isOver));
    }

    private void BeginTiering()
    {
        var tiering = new TieringClient(Add("tiering"), () => _world.Metadata.Image, () => _isOver);
        _running.Add(_clients[^1].Begin(tiering.RunAsync));
        _lookUps = new LookUpClient(Add("lookups"), Choose, () => _isOver);
        _running.Add(_clients[^1].Begin(_lookUps.RunAsync));
    }

    private void BeginMoves()
    {
        var mover = new MoverClient(Add("mover"), _world.Seats.Count, Choose, () => _isOver)
        {
            Counts = _world.ReplicaCounts,
        };
        _running.Add(_clients[^1].Begin(mover.RunAsync));
        if (!_world.Options.HasOperators)
            return;

        _elector = new ElectorClient(Add("elector"), Live, Choose, () => _isOver);
        _running.Add(_clients[^1].Begin(_elector.RunAsync));
        _finalizer = new FinalizerClient(Add("finalizer"), () => _isOver);
        _running.Add(_clients[^1].Begin(_finalizer.RunAsync));
    }

    private void BeginGroups()
    {
        for (int i = _world.Options.HasGroups ? 3 : 0; i > 0; i--)
        {
            var committer = new CommitterClient(Add($"committer-{i}"), $"group-{i}", () => _isOver);
            _committers.Add(committer);
            _running.Add(_clients[^1].Begin(committer.RunAsync));
        }

        for (int i = _world.Options.HasGroups ? 3 : 0; i > 0; i--)
        {
            KafkaClient client = Add($"member-{i}");
            var member = new MemberClient(client, "shared", _shared, () => IsShared(_shared));
            Begin(client, member.RunAsync);
        }

        for (int i = _world.Options.HasGroups ? 3 : 0; i > 0; i--)
        {
            KafkaClient client = Add($"consumer-member-{i}");
            var member = new ConsumerMemberClient(client, "balanced", _balanced, () => IsShared(_balanced))
            {
                Streams = _world.Options.HasStreams ? new(client, $"process-{i % 2}", _balanced.Partitions) : null,
            };
            Begin(client, member.RunAsync);
        }
    }

    private bool IsShared(GroupLedger group) => _isOver && (!_isSharing || group.IsShared);

    private void Begin(KafkaClient client, Func<bool, Task> member)
    {
        _members.Add((client, member));
        _running.Add(client.Begin(() => member(false)));
    }

    private async Task VerifyAsync(KafkaClient client)
    {
        Doing = "every broker's view of the topics";
        await NewAdmin(client, () => false, () => false).LookAroundAsync(_brokers);
        Doing = "every broker's view of the configs";
        var configurer = new ConfigurerClient(client, ChooseTopic, () => false);
        foreach (BrokerSeat seat in _world.Options.AltersConfigs ? _world.Seats : [])
        {
            foreach (TopicLedger topic in _topics.Where(topic => !topic.IsGoing))
                await configurer.InsistAsync(topic, seat.Id);
        }

        foreach (PartitionLedger partition in Live())
        {
            Doing = $"writing to {partition}";
            await NewProducer(client).WriteIdempotentAsync(partition, 1, () => false);
            Doing = $"reading {partition}";
            (Offset start, List<SeenBatch> content) = await NewConsumer(client).ReadWholeAsync(partition);
            _world.Invariants.ReadWhole(partition, start, content);
        }

        // Together, because each client may first wait for its request timeout on a paused broker.
        Doing = "committing and fetching offsets";
        await Waiting.AllAsync(_committers.Select(committer => committer.VerifyAsync()));

        Doing = "committing a transaction, and reading all";
        await Waiting.AllAsync(_transfers.Select(transfers => transfers.VerifyAsync()));

        Doing = "writing and reading a compacted topic";
        if (_keyed is { } keyed)
            await keyed.VerifyAsync();

        Doing = "draining the queue";
        if (Queues is { } queues)
            await queues.Verify();

        Doing = "raising the feature level";
        if (_finalizer is { } finalizer)
            await finalizer.VerifyAsync();

        Doing = "electing preferred leaders";
        if (_elector is { } elector)
            await elector.VerifyAsync();

        Doing = "sharing the work of a group";
        await ShareAsync();
    }

    // All its members come back, and stay until each partition has been committed by its owner once more.
    private async Task ShareAsync()
    {
        _isSharing = true;
        _shared.BeginAnew();
        _balanced.BeginAnew();
        Task[] sharing = [.. _members.Select(each => each.Client.Begin(() => each.Run(true)))];
        foreach (Task each in sharing)
            await each;
        _isSharing = false;
    }

    private AdminClient NewAdmin(KafkaClient client, Func<bool> namesAreFree, Func<bool> isOver) =>
        new(client, _topics, namesAreFree, isOver)
        {
            MakesShortLogs = _world.HasShortLogs,
            FewestReplicas = _world.HasLosses || _world.Options.HasStalls || _world.Options.ChecksLiveness ? 3 : 1,
        };

    private DrainerClient NewDrainer(KafkaClient client)
    {
        var mover = new MoverClient(client, _world.Seats.Count, Choose, () => _isOver);
        return new DrainerClient(client, mover, _world.Seats.Count, Live, () => _isOver);
    }

    private ProducerClient NewProducer(KafkaClient client)
    {
        var producer = new ProducerClient(client, _world.Invariants, Choose, () => _isOver);
        _producers.Add(producer);
        return producer;
    }

    private ConsumerClient NewConsumer(KafkaClient client) =>
        new(client, _world.Invariants, Choose, () => _isOver, _world.CanElect)
        {
            UsesSessions = ((long)_world.Seed + _clients.Count) % 2 == 0,
            ServesWithoutLeader = (broker, partition) => _world.Seat(broker).ServesWithoutLeader(partition),
            IsOld = ((long)_world.Seed + _clients.Count) % 3 == 0,
            Rack = _world.HasRacks ? SeatOptions.RackOf(new BrokerId(1 + (_clients.Count % 3))) : "",
        };

    private PartitionLedger? Choose()
    {
        List<PartitionLedger> live = Live();
        return live.Count == 0 ? null : live[_world.Queue.Random.Next(live.Count)];
    }

    private TopicLedger? ChooseTopic()
    {
        List<TopicLedger> live = [.. _topics.Where(topic => !topic.IsGoing)];
        return live.Count == 0 ? null : live[_world.Queue.Random.Next(live.Count)];
    }

    private bool HaveAllHeard() =>
        _world.Seats.All(seat => seat.IsReady && seat.MetadataIndex == _world.Metadata.Last);
}
