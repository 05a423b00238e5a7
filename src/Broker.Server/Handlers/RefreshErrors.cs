using System.Runtime.CompilerServices;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Records;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Network;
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

    /// <summary>Far below the time after which a partition forgets an idle producer.</summary>
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromSeconds(10);

    private readonly ConditionalWeakTable<ClientSession, Refusal> _refusals = [];

    /// <summary>If this returns true, pass all of the fetch's partitions to <see cref="Apply"/>.</summary>
    public bool TakeDueForFetch(in RequestContext context) =>
        RetriesFetch(context) && context.Session.MetadataRefresh.TakeDue(cluster, time);

    /// <summary>Fails one partition of each topic, because librdkafka refreshes only the topics with errors.</summary>
    public void Apply(FetchRound round)
    {
        FetchPart? failed = null;
        foreach (FetchPart part in round.Parts)
        {
            // A follower's error would carry a leader hint, which replaces the refresh.
            if (part.Partition?.Leader.Leader == cluster.Self && failed?.Key.IsOfSameTopic(part.Key) != true)
                (part.Partition, part.Error, failed) = (null, ErrorCode.NotLeaderOrFollower, part);
        }
    }

    /// <summary>
    /// Call after a successful append. If a refresh is due, this producer's next batch for the partition is refused.
    /// The partition now knows its sequence, so no later batch can overtake the refused one.
    /// </summary>
    public void OnAppended(PartitionId partition, ReadOnlySpan<byte> batch, in RequestContext context)
    {
        if (context.Version >= ProduceOfLibrdkafka
            && context.Session.Software is { } software && UnlistedBrokers.IsLibrdkafka(software)
            && ProducerOf(batch) is { } producer && context.Session.MetadataRefresh.TakeDue(cluster, time))
        {
            _refusals.AddOrUpdate(context.Session, new Refusal(partition, producer, time.GetTimestamp()));
        }
    }

    public bool Refuses(PartitionId partition, ReadOnlySpan<byte> batch, in RequestContext context) =>
        _refusals.TryGetValue(context.Session, out Refusal? refusal)
        && refusal.Partition == partition && refusal.Producer == ProducerOf(batch)
        && _refusals.Remove(context.Session) && time.GetElapsedTime(refusal.AppendedAt) < RefusalLifetime;

    private static ProducerId? ProducerOf(ReadOnlySpan<byte> batch) =>
        batch.Length >= RecordBatchLayout.HeaderSize && RecordBatchHeader.Read(batch) is { IsIdempotent: true } header
            ? header.ProducerId
            : null;

    // Later versions of kafka-python send their name only on their first connection.
    private static bool RetriesFetch(in RequestContext context) => context.Session.Software is { } software
        ? UnlistedBrokers.IsLibrdkafka(software)
            || software.StartsWith("apache-kafka-java", StringComparison.Ordinal)
            || software.StartsWith("kafka-python", StringComparison.Ordinal)
        : context.Version == FetchOfKafkaPython
            || context.Header.ClientId?.StartsWith("kafka-python", StringComparison.Ordinal) == true;

    private sealed record Refusal(PartitionId Partition, ProducerId Producer, long AppendedAt);
}
