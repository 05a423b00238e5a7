using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Server.Controller.Liveness;
using Broker.Server.Monitoring;
using Broker.Server.Partitions;
using Broker.Server.Tests.Controller;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Monitoring;

public sealed class PartitionMetricsTests : ILiveness
{
    private static readonly BrokerId Self = new(1);
    private static readonly BrokerId Stopped = new(3);

    private readonly MetadataGroupFake _group = new();
    private int _verdicts;

    OwnVerdict ILiveness.Own => new(false, Isolation.None);

    [Fact]
    public void A_scrape_checks_each_broker_once_per_gauge_however_many_partitions_it_has()
    {
        var time = new FakeTimeProvider();
        var watch = new MetadataWatch(_group.Join(Self), time);
        watch.Begin();
        var settling = new LeaderSettling(Self, _ => true, (_, _, _) => Task.CompletedTask, time);
        var view = new ClusterView(Self, watch, this, settling, _ => null);
        _group.Commit(new ClusterCreated(ClusterId.New(new Random(1)), FeatureLevel.Newest));
        AddTopic("healthy", 1000, [Self, new(2), Stopped]);
        AddTopic("without-majority", 10, [Self, Stopped]);
        using var meter = new Meter(nameof(PartitionMetricsTests));
        using var gauges = new BrokerMeter(meter, Self);
        new PartitionMetrics(view, new HostedPartitions(null!, _ => { }), maxSeries: 10).Register(gauges);

        Dictionary<string, long> values = [];
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, _, _) => values[instrument.Name] = value);
        listener.Start();
        listener.RecordObservableInstruments();

        Assert.Equal((10, 1), (values["broker.partitions.leaderless"], values["broker.topics.two.replicas"]));
        Assert.InRange(_verdicts, 1, 3);
    }

    PeerVerdict ILiveness.Of(BrokerId broker)
    {
        _verdicts++;
        return FailureDetector.OfPeer(
            PeerSigns.Registered | (broker == Stopped ? PeerSigns.Fenced : PeerSigns.Outbound | PeerSigns.Inbound));
    }

    private void AddTopic(string name, int partitions, ImmutableArray<BrokerId> replicas)
    {
        var id = TopicId.New(new Random(partitions));
        _group.Commit(new TopicCreated(
            id, name, [.. Enumerable.Repeat(replicas, partitions)], ImmutableSortedDictionary<string, string>.Empty));
        _group.Commit(new LeadershipReported(
            [.. Enumerable.Range(0, partitions).Select(i => new LeadershipReport(id, i, new(1), Self, replicas))]));
    }
}
