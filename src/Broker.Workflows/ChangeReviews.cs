using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Protocol.Admin.Protecting;
using Broker.Workflows.Setup;
using Broker.Workflows.Setup.Configs;

namespace Broker.Workflows;

/// <summary>Gets the broker's review of a command's change.</summary>
internal static class ChangeReviews
{
    private static readonly TimeSpan OptionalTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Whether a change of one topic or queue discards data as a side effect. It does not if the user has given a value
    /// to a config whose purpose is to delete or skip, such as a retention or a TTL.
    /// </summary>
    public static bool IsSideEffect(DiscardedData loss, IReadOnlyDictionary<string, string?> changes) =>
        loss.Config is not (TopicConfigTable.RetentionMs or TopicConfigTable.RetentionBytes
            or TopicConfigTable.DeleteRetentionMs or ShareConfigTable.RecordTtlMs or QueueConfigs.MaxBacklogRecords
            or QueueConfigs.UnusedExpiryMs or ShareConfigTable.DeduplicationWindowMs
            or ShareConfigTable.AutoOffsetReset)
        || changes.GetValueOrDefault(loss.Config) is null;

    /// <summary>
    /// What a config of a new queue discards of the topic that it converts; null for nothing. The broker's review does
    /// not report that.
    /// </summary>
    public static string? LossOfConversion(string key, Func<string, string?> configs) =>
        key is ShareConfigTable.RecordTtlMs or QueueConfigs.MaxBacklogRecords or QueueConfigs.UnusedExpiryMs
            ? KafkaReview.LossOf(key, _ => null, configs)
            : null;

    /// <summary>A broker of 1.4.0 marks no side effects. It lists a binding's own loss first.</summary>
    public static ChangeReview MarkSideEffects(ChangeReview review, ProposedChange change) => review with
    {
        Discards =
        [
            .. review.Discards.Select((loss, index) => loss with
            {
                IsSideEffect = loss.IsSideEffect ?? (index > 0 || change.Kind == ProposedChange.Exchange),
            }),
        ],
    };

    public static async Task<ChangeReview> ReviewAsync(
        BrokerClient client, ProposedChange change, CancellationToken token)
    {
        try
        {
            return MarkSideEffects((await client.Protections.ReviewAsync([change], token))[0], change);
        }
        catch (RequestException e) when (e.IsFeatureMissing)
        {
            return new([.. await ReviewInKafkaAsync(client, change, token)], []);
        }
    }

    /// <summary>Reports the warnings about new ACLs, virtual hosts or teams. It never fails.</summary>
    public static async Task WarnAsync(
        BrokerClient client, ProposedChange[] created, Action<string> warn, CancellationToken token)
    {
        foreach (string warning in (await TryReviewAsync(client, created, token)).SelectMany(each => each.Warnings)
            .Distinct())
        {
            warn($"broker: warning: {warning}");
        }
    }

    /// <summary>Empty if the cluster has no review or is unavailable, or the caller lacks the permission.</summary>
    public static async Task<IReadOnlyList<ChangeReview>> TryReviewAsync(
        BrokerClient client, ProposedChange[] changes, CancellationToken token)
    {
        try
        {
            return await client.Protections.ReviewAsync(changes, token)
                .WaitAsync(OptionalTimeout, client.Options.Clock, token);
        }
        catch (Exception e) when (e is RequestException or UnreachableException or IOException or TimeoutException)
        {
            return [];
        }
    }

    /// <summary>Apache Kafka has no review, so the broker's rules are applied to its configs here.</summary>
    private static async Task<IEnumerable<DiscardedData>> ReviewInKafkaAsync(
        BrokerClient client, ProposedChange change, CancellationToken token)
    {
        if (change is not { Configs: { } configs, Kind: ProposedChange.Topic or ProposedChange.Broker })
            return change.Kind == ProposedChange.Topic ? [new(DataLoss.OfTopic)] : [];

        ClusterState cluster = new(client, null, token);
        Resource? before = change.Kind == ProposedChange.Topic
            ? (await cluster.Configs.DescribeAsync(ConfigResourceType.Topic, [change.Name]))
                .GetValueOrDefault(change.Name)?.AddTo(new(change.Name), ConfigCatalog.Topic)
            : (await cluster.ReadAsync(change.Name == "" ? ResourceKinds.Cluster : ResourceKinds.Brokers))
                .FirstOrDefault(each => each.Name == change.Name);
        return KafkaReview.Discards(before ?? new(""), configs, _ => null);
    }
}
