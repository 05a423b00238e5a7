using Broker.Metadata.Exchanges;
using Broker.Model;
using FsCheck.Xunit;
using Xunit;

namespace Broker.Metadata.Tests.Exchanges;

public sealed class ExchangeTopologyTests
{
    private static readonly string[] Types = ["direct", "fanout", "topic", "headers"];

    private readonly TopologyBench _bench = new();

    [Fact]
    public void A_virtual_host_keeps_its_settings_in_a_snapshot_and_frees_their_bytes()
    {
        VirtualHostDeclaration host = new("v");
        _bench.Apply(host);
        long bare = _bench.Image.Topology.Bytes;
        _bench.Apply(new VirtualHostConfigured("v", "quorum", "first", ["a"]));
        _bench.Apply(new VirtualHostConfigured("v", null, "second"));

        ExchangeTopology loaded = ImageCodec.Decode(new(ImageCodec.Encode(_bench.Image))).Topology;
        Assert.Equal([host, new VirtualHostConfigured("v", "quorum", "second", ["a"])], loaded.ToRecords());
        Assert.Equal(loaded.Bytes, _bench.Image.Topology.Bytes);
        Assert.True(loaded.Bytes > bare);
        _bench.Apply(new DeclarationRemoved(host));
        Assert.Equal(0, _bench.Image.Topology.Bytes);
    }

    [Property(MaxTest = 50)]
    public void Any_history_leaves_no_dangling_binding_and_equals_its_snapshot(int seed)
    {
        var (random, bench) = (new Random(seed), new TopologyBench());
        for (int step = 0; step < 80; step++)
        {
            TopologyRecord[] all = [.. bench.Image.Topology.ToRecords()];
            int choice = random.Next(3);
            if (choice == 0 && all.Length > 0)
                bench.Apply(new DeclarationRemoved(all[random.Next(all.Length)]));
            else if (choice == 1)
                bench.Link(Exchange(), Exchange());
            else
                bench.Bind(Exchange(), $"q{random.Next(4)}", random.Next(2) == 0 ? "" : "#.a");
        }

        ExchangeTopology topology = bench.Image.Topology;
        var replayed = new TopologyBench();
        topology.ToRecords().ToList().ForEach(replayed.Apply);
        var loaded = new TopologyBench { Image = ImageCodec.Decode(new(ImageCodec.Encode(bench.Image))) };
        Assert.Equal(topology.ToRecords(), loaded.Image.Topology.ToRecords());
        Assert.Equal(replayed.Image.Topology.Bytes, topology.Bytes);
        Assert.Equal(topology.Queues, topology.TransientsNamed("").OrderBy(each => each.Name, StringComparer.Ordinal));
        Assert.Equal(ImageHash.Of(bench.Image), ImageHash.Of(loaded.Image));
        Assert.All(Enumerable.Range(0, 8), i => Assert.Equal(bench.Route($"x{i}"), loaded.Route($"x{i}")));

        string Exchange()
        {
            int number = random.Next(8);
            bench.Exchange($"x{number}", Types[number % 4], autoDelete: number < 4);
            return $"x{number}";
        }
    }

    [Fact]
    public void Deleting_a_topic_ends_its_bindings_and_a_long_chain_of_auto_delete_exchanges()
    {
        TopicImage queue = _bench.Topic("jobs", isQueue: true);
        _bench.Exchange("x0", autoDelete: true);
        BindingDeclaration binding = _bench.Bind("x0", "jobs");
        for (int i = 1; i <= 5000; i++)
        {
            _bench.Exchange($"x{i}", autoDelete: true);
            _bench.Link($"x{i}", $"x{i - 1}");
        }

        Assert.Equal(["jobs"], _bench.Route("x5000"));
        Assert.NotEqual(
            ImageHash.Of(_bench.Image), ImageHash.Of(_bench.Image with { Topology = ExchangeTopology.Empty }));
        _bench.Image = _bench.Image.Then(new TopicDeleted(queue.Id));
        Assert.Equal(0, _bench.Image.Topology.Bytes);

        // A late request was authorized for the old queue.
        _bench.Topic("jobs", isQueue: true);
        Plan late = TopologyPlanner.Change(_bench.Image, binding with { Source = "amq.fanout" });
        Assert.Equal("no queue 'jobs' in vhost '/'", late.Refusal?.Message);
    }

    [Fact]
    public void Only_transient_queues_end_with_their_process_or_a_recovery()
    {
        _bench.Topic("kept", isQueue: true);
        _bench.Bind("amq.fanout", "kept");
        _bench.Bind("amq.fanout", "lost");
        ClusterImage image = _bench.Image;
        SurvivorInventory survivor =
            new(new(1), new(image, 1, Cluster.Ids(1)), new Dictionary<PartitionId, ReplicaPosition>());
        ClusterImage[] ended =
        [
            image.Then(new BrokerFenced(new(1), Cluster.Broker(1).Process)),
            image.Then(Cluster.Broker(1, process: 2)),
            image.Then(new BrokerUnregistered(new(1))),
            RecoveryPlan.Make(Cluster.Id, [survivor])!.Metadata.Image,
        ];

        Assert.Same(image.Topology, image.Then(Cluster.Broker(1), Cluster.Broker(2, process: 2)).Topology);
        Assert.All(ended, each => Assert.Equal(["kept"], new TopologyBench { Image = each }.Route("amq.fanout")));
        Assert.All(
            ended, each => Assert.NotNull(TopologyPlanner.Change(each, image.FindDeclaration("/", "lost")!).Refusal));
    }

    [Property(MaxTest = 300)]
    public void Topic_names_are_legal_and_stay_within_the_prefixes(string? host, string? name, bool isLong)
    {
        string queue = "red." + name + (isLong ? new string('x', 250) : "");
        string[] topics = [.. TopologyNames.TopicsFor(host ?? "/", queue)];
        Assert.Distinct(topics);
        Assert.All(topics, topic => Assert.Null(TopicNames.Check(topic + ".dlq")));
        Assert.All(topics, topic => Assert.StartsWith(TopologyNames.PrefixOf(host ?? "/") + "red.", topic));
    }

    [Theory]
    [InlineData("__consumer_offsets")]
    [InlineData("temp-queue.1.a")]
    [InlineData("temp:queue.1.a")]
    [InlineData("amqp.subscription")]
    public void No_name_leads_to_a_topic_of_the_broker(string name) => Assert.All(
        TopologyNames.TopicsFor("/", name).Concat(TopologyNames.TopicsFor(name.Split('.')[0], "a")),
        topic => Assert.DoesNotMatch(@"^(__|temp-queue\.|amqp\.)", topic));

    [Theory]
    [InlineData("'x-message-ttl':0,'x-queue-mode':'lazy','anything':[1]", null)]
    [InlineData("'x-queue-type':'quorum','x-delivery-limit':-1", null)]
    [InlineData("'x-message-ttl':'5'", "expected an integer")]
    [InlineData("'x-expires':0", "less than 1")]
    [InlineData("'x-max-priority':256", "more than 255")]
    [InlineData("'x-overflow':'drop-tail'", "expected one of")]
    [InlineData("'x-delivery-limit':3", "only a quorum queue")]
    [InlineData("'x-queue-type':'stream'", "unsupported queue type")]
    [InlineData("'x-message-deduplication':true", "x-deduplication-window")]
    [InlineData("'x-dead-letter-routing-key':'k'", "no_dlx")]
    public void Queue_arguments_are_validated(string arguments, string? problem) => Assert.Contains(
        problem ?? "accepted",
        DeclarationRules.Check(new QueueDeclaration("/", "q", Arguments: TopologyBench.Table(arguments)))
            ?? "accepted");

    [Fact]
    public void A_repeated_declaration_matches_the_arguments_and_not_the_policy()
    {
        QueueDeclaration current =
            Queue("'x-max-length':9") with { Policy = TopologyBench.Table("'x-max-length':5,'x-expires':7") };
        Assert.True(current.Settings is { MaxLength: 5, ExpiresMs: 7 });
        Assert.Null(Compare("'x-max-length':9,'x-queue-type':'classic','note':1"));
        Assert.Equal(
            "inequivalent arg 'x-max-length' for queue 'q' in vhost '/': received '5' but current is '9'",
            Compare("'x-max-length':5"));

        string? Compare(string arguments) => DeclarationRules.Compare(_bench.Image, current, Queue(arguments));

        static QueueDeclaration Queue(string arguments) => new("/", "q", Arguments: TopologyBench.Table(arguments));
    }
}
