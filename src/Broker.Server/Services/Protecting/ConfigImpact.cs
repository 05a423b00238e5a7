using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;

namespace Broker.Server.Services.Protecting;

/// <summary>
/// What a change of configs discards, on any broker, and whether a protection forbids that. The metadata leader and
/// the dry run both use it. Not thread-safe.
/// </summary>
/// <param name="ownAfter">The agreed static settings afterwards, if they change.</param>
internal sealed class ConfigImpact(
    BrokerOptions own, ClusterImage before, ClusterImage after, BrokerOptions? ownAfter = null)
{
    private readonly Dictionary<BrokerId, (EffectiveConfigs Before, EffectiveConfigs After)> _brokers =
        before.BrokerConfigs.Keys.Union(after.BrokerConfigs.Keys).Prepend(BrokerId.None).Distinct().ToDictionary(
            id => id, id => (new EffectiveConfigs(own, before, id), new EffectiveConfigs(ownAfter ?? own, after, id)));

    /// <summary>Further changes of topics and groups by name, which need not be valid.</summary>
    public Dictionary<string, Dictionary<string, string?>> Proposed { get; } = [];

    /// <inheritdoc cref="Controller.ProtectionCheck"/>
    public static Refusal? Check(
        LiveOptions options, ClusterImage origin, ClusterImage image, IReadOnlyList<MetadataRecord> records)
    {
        if (origin.Protections.IsEmpty || records.Count == 0)
            return null;
        (BrokerOptions own, ClusterImage next) = (options.StaticAt(image), image.Apply(records, image.Index + 1));
        var impact = new ConfigImpact(own, image, next);
        return records.Select(record => record switch
        {
            TopicConfigsChanged changed => Refuse(image.FindTopic(changed.Topic)!.Name, TopicConfigTable.All),
            GroupConfigsChanged changed => Refuse(changed.Group, ShareConfigTable.All),
            BrokerConfigsChanged => impact.RefuseDefaults(),

            // Its file may have been the last one that kept more.
            BrokerUnregistered => new ConfigImpact(own, next, next, options.StaticAt(next)).RefuseDefaults(),
            _ => null,
        }).FirstOrDefault(refusal => refusal is not null);

        Refusal? Refuse(string name, IEnumerable<TopicConfigDefinition> configs) =>
            origin.FindTopic(name) is null ? null : impact.Refuse(name, [.. configs.Select(each => each.Name)]);
    }

    /// <summary>What the changes of these configs discard in the topic or group with this name.</summary>
    public IEnumerable<DiscardedData> Discards(string name, string[] keys) => _brokers.Values
        .SelectMany(each => Find(new(each.Before.Of(name), After(each.After, name)), keys)
            .Concat(FindInDeadLetters(each.Before, each.After, name, keys)))
        .DistinctBy(each => each.Config);

    /// <summary>What the changes of a broker's configs, or of those of all brokers, discard.</summary>
    public IEnumerable<DiscardedData> Discards(BrokerId broker, string[] keys)
    {
        var (first, last) = _brokers.GetValueOrDefault(broker, _brokers[BrokerId.None]);
        return from key in keys
               let description = DynamicSettings.Find(key)?.DescribeLoss(first.OfBroker(key), last.OfBroker(key))
               where description is not null
               select new DiscardedData(description, key);
    }

    /// <param name="remedy">Follows the description of a loss.</param>
    public Refusal? Refuse(string name, string[] keys, string remedy = "")
    {
        if (before.FindTopic(name) is null || !ProtectedNames.Covering(before, name).Any())
            return null;

        // Another group with the topic's name only reads it.
        bool hasJobs = ProtectedNames.HasJobs(before, name);
        string[] relevant = Array.FindAll(keys, key => hasJobs || TopicConfigTable.Find(key) is not null);
        if (Discards(name, relevant).FirstOrDefault() is { } loss)
        {
            return ProtectedNames.Refuse(
                before, name, $"its {loss.Config} cannot change in this way: {loss.Description}{remedy}");
        }

        (EffectiveConfigs first, EffectiveConfigs last) = _brokers[BrokerId.None];
        return RedirectionOf(first, last, name, keys) is var (from, _)
            && !ProtectedNames.CoveringName(before, from).Any()
            ? ProtectedNames.Refuse(
                before, name, $"its dead-letter topic cannot be replaced until '{from}' has a protection of its own")
            : null;
    }

    /// <summary>Refuses new defaults if a protected topic inherits one, and then loses data.</summary>
    public Refusal? RefuseDefaults()
    {
        string[] changed =
        [
            .. _brokers.Values
                .SelectMany(each => each.Before.Defaults.Except(each.After.Defaults), (_, value) => value.Key)
                .Distinct(),
        ];
        if (before.Protections.IsEmpty)
            return null;
        IEnumerable<string> topics = changed is [] ? [] : before.Topics.Keys;
        const string Remedy = ". It inherits this default; to keep the old value, set it on the topic or queue";
        return topics.Select(name => Refuse(name, changed, Remedy)).FirstOrDefault(each => each is not null)
            ?? RefuseShorterExtension();
    }

    private Refusal? RefuseShorterExtension()
    {
        const string Extension = "log.retention.extension.ms";
        return (
            from broker in _brokers
            where Discards(broker.Key, [Extension]).Any()
            from name in before.Topics.Keys
            let config = After(broker.Value.After, name)
            where config(TopicConfigTable.RetentionMs) != "-1" && config(TopicConfigTable.CleanupPolicy) != "compact"
            select ProtectedNames.Refuse(before, name, $"{Extension}, which keeps its old records, cannot be lowered"))
            .FirstOrDefault(each => each is not null);
    }

    private Func<string, string?> After(EffectiveConfigs configs, string name) =>
        configs.Of(name, Proposed.GetValueOrDefault(name));

    /// <summary>A queue's old and new dead-letter topic, if both exist and differ.</summary>
    private (string From, string To)? RedirectionOf(
        EffectiveConfigs first, EffectiveConfigs last, string name, string[] keys) =>
        keys.Contains(ShareConfigTable.DeadLetterTopic) && before.FindTopic(name) is { Settings.IsQueue: true }
        && first.Of(name)(ShareConfigTable.DeadLetterTopic) is { } from && before.FindTopic(from) is not null
        && After(last, name)(ShareConfigTable.DeadLetterTopic) is { } to && after.FindTopic(to) is not null
        && from != to
            ? (from, to)
            : null;

    /// <summary>What a queue's new dead-letter topic discards, and the old one did not.</summary>
    private IEnumerable<DiscardedData> FindInDeadLetters(
        EffectiveConfigs first, EffectiveConfigs last, string name, string[] keys)
    {
        if (RedirectionOf(first, last, name, keys) is not var (from, to))
            return [];

        // Retention does not delete a queue's unfinished jobs.
        string[] limits = after.FindTopic(to)!.Settings.IsQueue
            ? [ShareConfigTable.RecordTtlMs, QueueConfigs.Overflow, QueueConfigs.UnusedExpiryMs]
            : [TopicConfigTable.RetentionMs, TopicConfigTable.RetentionBytes, TopicConfigTable.CleanupPolicy];
        return Find(new(first.Of(from), After(last, to)), limits).Select(loss => new DiscardedData(
            $"dead letters go to '{to}', where {loss.Description}", ShareConfigTable.DeadLetterTopic));
    }

    private static IEnumerable<DiscardedData> Find(DataLoss loss, string[] keys) =>
        from key in keys
        let description = loss.Of(key)
        where description is not null
        select new DiscardedData(description, key);
}
