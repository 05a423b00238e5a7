using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;
using Broker.Model;
using Broker.Protocol;

namespace Broker.Client.Telemetry;

/// <summary>The client's instruments, named by OpenTelemetry's messaging conventions where those have a name.</summary>
internal static class ClientMetrics
{
    private static readonly Meter Meter = new(ClientTelemetry.Name);
    private static readonly InstrumentAdvice<double> Seconds = new()
    {
        HistogramBucketBoundaries = [0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10],
    };

    private static readonly Counter<long> SentRecords =
        Meter.CreateCounter<long>("messaging.client.sent.messages", "{message}");
    private static readonly Counter<long> ConsumedRecords =
        Meter.CreateCounter<long>("messaging.client.consumed.messages", "{message}");
    private static readonly Histogram<double> Duration =
        Meter.CreateHistogram("messaging.client.operation.duration", "s", advice: Seconds);
    private static readonly Histogram<double> Throttle =
        Meter.CreateHistogram("broker.client.throttle.duration", "s", advice: Seconds);
    private static readonly Counter<long> Retries = Meter.CreateCounter<long>("broker.client.retries", "{batch}");
    private static readonly Counter<long> Changes =
        Meter.CreateCounter<long>("broker.client.rebalance.partitions", "{partition}");
    private static readonly Counter<long> Acknowledgements =
        Meter.CreateCounter<long>("broker.client.queue.acknowledgements", "{message}");
    private static readonly Gauge<long> Lag = Meter.CreateGauge<long>("broker.client.consumer.lag", "{message}");

    public static void Sent(TopicPartition partition, int count, TimeSpan elapsed, Exception? error)
    {
        if (!SentRecords.Enabled && !Duration.Enabled)
            return;
        TagList tags = Tags("send", partition, null, error);
        SentRecords.Add(count, tags);
        Duration.Record(elapsed.TotalSeconds, tags);
    }

    public static void Consumed(TopicPartition partition, string? group, int count, long lag)
    {
        if (!ConsumedRecords.Enabled && !Lag.Enabled)
            return;
        TagList tags = Tags("poll", partition, group, null);
        ConsumedRecords.Add(count, tags);
        Lag.Record(lag, tags);
    }

    public static void Delivered(TopicPartition partition, string group)
    {
        if (ConsumedRecords.Enabled)
            ConsumedRecords.Add(1, Tags("poll", partition, group, null));
    }

    public static void Acknowledged(TopicPartition partition, string group, AckType type, AckResult result)
    {
        if (!Acknowledgements.Enabled)
            return;
        string operation = type == AckType.Accept ? "accept" : type == AckType.Release ? "release" : "reject";
        TagList tags = Tags(operation, partition, group, null);
        if (result != AckResult.Confirmed)
            tags.Add("error.type", result.ToString());
        Acknowledgements.Add(1, tags);
    }

    public static void Committed(string group, TimeSpan elapsed, Exception? error) =>
        Duration.Record(elapsed.TotalSeconds, Tags("commit", null, group, error));

    public static void Retried(TopicPartition partition, Exception error) =>
        Retries.Add(1, Tags("send", partition, null, error));

    public static void Rebalanced(string group, string change, int count) =>
        Changes.Add(count, Tags(change, null, group, null));

    public static void Throttled(HostAndPort broker, int milliseconds) =>
        Throttle.Record(milliseconds / 1000.0, new("server.address", broker.Host), new("server.port", broker.Port));

    public static string TypeOf(Exception error) =>
        error is RequestException request ? ErrorText.NameOf(request.Code) : error.GetType().FullName!;

    public static TagList Tags(string operation, TopicPartition? partition, string? group, Exception? error)
    {
        TagList tags = new() { { "messaging.system", "kafka" }, { "messaging.operation.name", operation } };
        if (partition is (string topic, int index))
        {
            tags.Add("messaging.destination.name", topic);
            tags.Add("messaging.destination.partition.id", index.ToString(CultureInfo.InvariantCulture));
        }

        if (group is not null)
            tags.Add("messaging.consumer.group.name", group);
        if (error is not null)
            tags.Add("error.type", TypeOf(error));
        return tags;
    }
}
