using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Services;
using Broker.Server.Services.Fetching;

namespace Broker.Server.Handlers;

/// <summary>
/// Makes a client refresh its metadata when a <see cref="MetadataRefresh"/> is due, by failing one request with
/// NOT_LEADER_OR_FOLLOWER. Only for clients that gain from it, and that retry without involving the application.
/// </summary>
internal sealed class RefreshErrors(IClusterView cluster, TimeProvider time)
{
    public const string Message = "Another broker has stopped responding. Refresh the metadata and retry.";

    /// <summary>kafka-python 2.0 does not send its name. The other supported clients use later versions.</summary>
    private const short FetchOfKafkaPython = 4;

    /// <summary>The Produce version of librdkafka 2.10, the first that drops a broker with batches in flight.</summary>
    private const short ProduceOfLibrdkafka = 10;

    /// <summary>Fails one partition of each topic, because librdkafka refreshes only the topics with errors.</summary>
    public void Apply(FetchRound round, in RequestContext context)
    {
        if (!RetriesFetch(context) || !context.Session.MetadataRefresh.TakeDue(cluster, time))
            return;

        FetchPart? failed = null;
        foreach (FetchPart part in round.Parts)
        {
            // A follower's error would carry a leader hint, which replaces the refresh.
            if (part.Partition?.Leader.Leader == cluster.Self && failed?.Key.IsOfSameTopic(part.Key) != true)
                (part.Partition, part.Error, failed) = (null, ErrorCode.NotLeaderOrFollower, part);
        }
    }

    /// <summary>Whether to refuse a batch. Without idempotence, a retry could be disabled or be overtaken.</summary>
    public bool Refuses(ReadOnlySpan<byte> batch, in RequestContext context) =>
        context.Version >= ProduceOfLibrdkafka
        && context.Session.Software is { } software && UnlistedBrokers.IsLibrdkafka(software)
        && batch.Length >= RecordBatchLayout.HeaderSize && RecordBatchHeader.Read(batch).IsIdempotent
        && context.Session.MetadataRefresh.TakeDue(cluster, time);

    private static bool RetriesFetch(in RequestContext context) => context.Session.Software is { } software
        ? UnlistedBrokers.IsLibrdkafka(software)
            || software.StartsWith("apache-kafka-java", StringComparison.Ordinal)
            || software.StartsWith("kafka-python", StringComparison.Ordinal)
        : context.Version == FetchOfKafkaPython;
}
