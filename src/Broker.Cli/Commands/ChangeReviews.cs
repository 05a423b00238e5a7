using Broker.Cli.Setup;
using Broker.Cli.Setup.Configs;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Cli.Commands;

/// <summary>Gets the broker's review of a command's change.</summary>
internal static class ChangeReviews
{
    private static readonly TimeSpan OptionalTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Whether a change of one topic or queue discards data as a side effect. Any other config that discards is a rule
    /// of deletion, such as a retention or a TTL, which the user has named.
    /// </summary>
    public static bool IsSideEffect(DiscardedData loss) => loss.Config is null or TopicConfigTable.CleanupPolicy
        or QueueConfigs.IsQueue or ShareConfigTable.DeadLetterTopic or ShareConfigTable.DeadLetterCopy
        or ShareConfigTable.DeadLetterLoopAction;

    public static async Task<ChangeReview> ReviewAsync(
        BrokerClient client, ProposedChange change, CancellationToken token)
    {
        try
        {
            return (await client.Protections.ReviewAsync([change], token))[0];
        }
        catch (RequestException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return new([.. await ReviewInKafkaAsync(client, change, token)], []);
        }
    }

    /// <summary>Prints the warnings about new ACLs, virtual hosts or teams. It never fails.</summary>
    public static async Task WarnAsync(BrokerClient client, ProposedChange[] created, CancellationToken token)
    {
        foreach (string warning in (await TryReviewAsync(client, created, token)).SelectMany(each => each.Warnings)
            .Distinct())
        {
            await Console.Error.WriteLineAsync($"broker: warning: {warning}");
        }
    }

    /// <summary>Empty if the cluster is older or unavailable, or the caller lacks the permission.</summary>
    public static async Task<IReadOnlyList<ChangeReview>> TryReviewAsync(
        BrokerClient client, ProposedChange[] changes, CancellationToken token)
    {
        try
        {
            return await client.Protections.ReviewAsync(changes, token).WaitAsync(OptionalTimeout, token);
        }
        catch (Exception e) when (e is RequestException or IOException or TimeoutException)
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
        return OlderClusterReview.Discards(before ?? new(""), configs, _ => null);
    }
}
