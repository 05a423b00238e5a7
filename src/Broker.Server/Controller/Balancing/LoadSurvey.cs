using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Controller.Balancing;

/// <summary>The brokers' latest disk reports, and the traffic between reports. One caller at a time.</summary>
internal sealed class LoadSurvey(IBrokerProbe sight)
{
    /// <summary>The time constant of the traffic average, which hides short bursts.</summary>
    private static readonly TimeSpan Smoothing = TimeSpan.FromSeconds(30);

    private Dictionary<PartitionId, Counter> _counters = [];

    /// <summary>Null before the first survey.</summary>
    public TimeSpan? TakenAt { get; private set; }

    public IReadOnlyDictionary<BrokerId, RoomReport> Disks { get; private set; } = DiskSurvey.Nothing.Reports;

    /// <summary>Bytes per second at each partition's leader.</summary>
    public IReadOnlyDictionary<PartitionId, long> Traffic { get; private set; } = new Dictionary<PartitionId, long>();

    public IReadOnlyDictionary<PartitionId, long> Sizes { get; private set; } = new Dictionary<PartitionId, long>();

    public bool IsOlderThan(TimeSpan age, TimeSpan now) => TakenAt is not { } taken || now - taken >= age;

    public async Task TakeAsync(ClusterImage image, TimeSpan now, CancellationToken cancellation)
    {
        DiskSurvey survey = await sight.AskDisksAsync(
            image.Brokers.Keys.Where(broker => image.IsAlive(broker) && sight.Seen(broker) is not null), cancellation);

        // The last response arrives on a peer connection's reader, which must not wait for a plan.
        await Task.Yield();
        (Disks, Sizes) = (survey.Reports, RoomReport.SizesOf(survey.Reports));
        MeasureTraffic(image, now - (TakenAt ?? now));
        TakenAt = now;
    }

    public BrokerLoadReport[] Brokers(ClusterImage image)
    {
        Dictionary<BrokerId, int> replicas = [];
        Dictionary<BrokerId, (int Count, long Traffic)> led = [];
        foreach (TopicImage topic in image.Topics.Values)
        {
            for (int i = 0; i < topic.Partitions.Count; i++)
            {
                foreach (BrokerId replica in topic.Partitions[i].Replicas)
                    replicas[replica] = replicas.GetValueOrDefault(replica) + 1;
                BrokerId leader = image.LiveLeader(topic.Partitions[i]);
                (int count, long traffic) = led.GetValueOrDefault(leader);
                led[leader] = (count + 1, traffic + Traffic.GetValueOrDefault(new PartitionId(topic.Id, i)));
            }
        }

        return
        [
            .. from broker in image.Brokers.Keys
               let disk = Disks.GetValueOrDefault(broker)
               let leads = led.GetValueOrDefault(broker)
               select new BrokerLoadReport(
                   broker, replicas.GetValueOrDefault(broker), leads.Count, disk?.Replicas.Values.Sum() ?? 0,
                   leads.Traffic, disk?.Usage ?? 0),
        ];
    }

    // A partition whose leader has changed or restarted keeps its rate until it has two comparable readings.
    private void MeasureTraffic(ClusterImage image, TimeSpan elapsed)
    {
        Dictionary<PartitionId, Counter> counters = [];
        double weight = 1 - Math.Exp(-(elapsed / Smoothing));
        foreach ((BrokerId broker, RoomReport report) in Disks)
        {
            foreach ((PartitionId id, long total) in report.Traffic?.AsEnumerable() ?? [])
            {
                if (image.FindPartition(id)?.Leader != broker)
                    continue;

                double? rate = _counters.TryGetValue(id, out Counter last) ? last.Rate : null;
                if (last.Total > 0 && last.Broker == broker && total >= last.Total && elapsed > TimeSpan.Zero)
                {
                    double latest = (total - last.Total) / elapsed.TotalSeconds;
                    rate = rate + (weight * (latest - rate)) ?? latest;
                }

                counters[id] = new Counter(broker, total, rate);
            }
        }

        _counters = counters;
        Traffic = counters.ToDictionary(counter => counter.Key, counter => (long)(counter.Value.Rate ?? 0));
    }

    private readonly record struct Counter(BrokerId Broker, long Total, double? Rate);
}
