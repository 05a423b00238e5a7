using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Partitions;
using Broker.Server.Queues;
using Broker.Server.Tests.Discarding;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Partitions;
using Broker.Server.Tests.Threads;
using Broker.Server.Timing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Server.Tests.Queues;

public sealed class ShareReplicasTests : IDisposable
{
    private readonly PartitionBench _bench = new();
    private readonly ShareReplicas _replicas = new();
    private readonly HostedPartitions _hosted = new(null!, _ => { });
    private readonly Deadlines _deadlines;
    private readonly ShareReplica _replica;

    public ShareReplicasTests()
    {
        _deadlines = new(_bench.Time);
        _replica = _replicas.Add(new(_bench.Partition, "jobs", ResourcesOf(_deadlines)));
        _hosted.Configured += _replicas.Review;
        _hosted.Add(_bench.Partition);
        _bench.Group.Serve(_bench.Partition, _replica);
        _bench.Group.Lead(1);
    }

    internal static QueueResources ResourcesOf(Deadlines deadlines) => new()
    {
        Cluster = new FakeCluster(),
        Options = new(LeaderBench.Options),
        Discards = OpenGate.Of(LeaderBench.Options, deadlines.Time),
        Limits = ResourceLimits.Unlimited,
        Deadlines = deadlines,
        Decompression = null!,
        DeadLetters = null!,
        Traffic = new QueueTraffic(10, "other"),
        Logger = NullLogger.Instance,
        Budgets = new(),
    };

    [Fact]
    public void Scans_visit_a_partition_from_its_first_share_group_until_its_removal()
    {
        Assert.Empty(_replicas.Relevant);

        _replica.Find("workers", create: true, out SharePartition? share);
        Assert.Same(share, Assert.Single(_replicas.Led()));

        _replicas.Remove(_replica.Id);
        Assert.Empty(_replicas.Relevant);
    }

    [Fact]
    public void A_converted_topic_is_found_before_its_first_fetch()
    {
        _hosted.Update(_replica.Id, TopicSettings.Default, new(QueueKind.Native));

        Assert.Equal("jobs", Assert.Single(_replicas.Led()).Group);
    }

    [Fact]
    public void A_topic_is_found_once_it_has_a_backlog_limit()
    {
        _hosted.Update(_replica.Id, TopicSettings.Default with { MaxMessageBytes = 1000 }, QueueTerms.None);
        Assert.Empty(_replicas.Relevant);

        _hosted.Update(_replica.Id, TopicSettings.Default with { MaxBacklogBytes = 1 }, QueueTerms.None);
        Assert.Same(_replica, Assert.Single(_replicas.Limited()));
    }

    public void Dispose()
    {
        _replicas.Clear();
        _deadlines.Dispose();
        _bench.Dispose();
    }
}
