using Broker.Metadata;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration.Live;

namespace Broker.Workflows.Setup;

/// <summary>Apache Kafka has no dry run, so this applies the broker's rules to what the plan has read.</summary>
internal static class KafkaReview
{
    public static ChangeReview[] Run(SetupPlan plan, (Change Change, ProposedChange Proposal)[] batch) =>
        Array.ConvertAll(batch, ChangeReview (each) => each.Proposal is { Action: ProposedChange.Delete } topic
            ? new([new(DataLoss.OfTopic)], [], Owner: GeneratedTopics.OwnerOf(topic.Name, mayBeOfStreams: true))
            : new([.. Discards(each.Change.Current ?? new(""), each.Proposal.Configs!, plan.NewDefault)], []));

    /// <summary>What the change of a topic, group or broker config discards; null for nothing.</summary>
    public static string? LossOf(string key, Func<string, string?> before, Func<string, string?> after) =>
        DataLoss.OfConfig(key, before, after) ?? DynamicSettings.Find(key)?.DescribeLoss(before(key), after(key));

    /// <param name="newDefault">The default of a config, if it changes too.</param>
    public static IEnumerable<DiscardedData> Discards(
        Resource before, IReadOnlyDictionary<string, string?> configs, Func<string, string?> newDefault)
    {
        return from key in configs.Keys
               let description = LossOf(key, before.Effective, After)
               where description is not null
               select new DiscardedData(description, key);

        string? After(string key) => configs.GetValueOrDefault(key, before[key])
            ?? newDefault(key) ?? before.Inherited.GetValueOrDefault(key);
    }
}
