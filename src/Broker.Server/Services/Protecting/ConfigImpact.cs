using Broker.Metadata;
using Broker.Model;
using Broker.Protocol.Admin.Protecting;
using Broker.Server.Configuration;

namespace Broker.Server.Services.Protecting;

/// <summary>
/// What a change of configs discards, on any broker, and whether a protection forbids that. The metadata leader and
/// the dry run both use it. Not thread-safe.
/// </summary>
internal sealed class ConfigImpact(BrokerOptions own, ClusterImage before, ClusterImage after)
{
    private readonly Dictionary<BrokerId, (EffectiveConfigs Before, EffectiveConfigs After)> _brokers =
        before.BrokerConfigs.Keys.Union(after.BrokerConfigs.Keys).Prepend(BrokerId.None).Distinct().ToDictionary(
            id => id, id => (new EffectiveConfigs(own, before, id), new EffectiveConfigs(own, after, id)));

    /// <summary>Further changes of topics and groups by name, which need not be valid.</summary>
    public Dictionary<string, Dictionary<string, string?>> Proposed { get; } = [];

    /// <inheritdoc cref="Controller.ProtectionCheck"/>
    public static Refusal? Check(
        BrokerOptions own, ClusterImage origin, ClusterImage image, IReadOnlyList<MetadataRecord> records)
    {
        if (origin.Protections.IsEmpty || records.Count == 0)
            return null;
        var impact = new ConfigImpact(own, image, image.Apply(records, image.Index + 1));
        return records.Select(record => record switch
        {
            TopicConfigsChanged changed => Refuse(image.FindTopic(changed.Topic)!.Name, TopicConfigTable.All),
            GroupConfigsChanged changed => Refuse(changed.Group, ShareConfigTable.All),
            BrokerConfigsChanged => impact.RefuseDefaults(),
            _ => null,
        }).FirstOrDefault(refusal => refusal is not null);

        Refusal? Refuse(string name, IEnumerable<TopicConfigDefinition> configs) =>
            origin.FindTopic(name) is null ? null : impact.Refuse(name, [.. configs.Select(each => each.Name)]);
    }

    /// <summary>What the changes of these configs discard in the topic or group with this name.</summary>
    public IEnumerable<DiscardedData> Discards(string name, string[] keys) => _brokers.Values
        .SelectMany(each => Find(
            new(each.Before.Of(name), each.After.Of(name, Proposed.GetValueOrDefault(name))), keys))
        .DistinctBy(each => each.Config);

    /// <summary>What the changes of a broker's configs, or of those of all brokers, discard.</summary>
    public IEnumerable<DiscardedData> Discards(BrokerId broker, string[] keys)
    {
        var (first, last) = _brokers.GetValueOrDefault(broker, _brokers[BrokerId.None]);
        return Find(new(first.OfBroker, last.OfBroker), keys);
    }

    public Refusal? Refuse(string name, string[] keys)
    {
        if (before.FindTopic(name) is null || !ProtectedNames.Covering(before, name).Any())
            return null;

        // Another group with the topic's name only reads it.
        bool hasJobs = ProtectedNames.HasJobs(before, name);
        string[] relevant = Array.FindAll(keys, key => hasJobs || TopicConfigTable.Find(key) is not null);
        return Discards(name, relevant).FirstOrDefault() is { } loss
            ? ProtectedNames.Refuse(before, name, $"its {loss.Config} cannot change in this way: {loss.Description}")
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
        return topics.Select(name => Refuse(name, changed)).FirstOrDefault(each => each is not null) is { } refusal
            ? refusal with { Message = $"{refusal.Message} It inherits this default; to keep its value, set it." }
            : RefuseShorterExtension();
    }

    private Refusal? RefuseShorterExtension()
    {
        const string Extension = "log.retention.extension.ms";
        return (
            from broker in _brokers
            where Discards(broker.Key, [Extension]).Any()
            from name in before.Topics.Keys
            let config = broker.Value.After.Of(name, Proposed.GetValueOrDefault(name))
            where config(TopicConfigTable.RetentionMs) != "-1" && config(TopicConfigTable.CleanupPolicy) != "compact"
            select ProtectedNames.Refuse(before, name, $"{Extension}, which keeps its old records, cannot be lowered"))
            .FirstOrDefault(each => each is not null);
    }

    private static IEnumerable<DiscardedData> Find(DataLoss loss, string[] keys) =>
        from key in keys
        let description = loss.Of(key)
        where description is not null
        select new DiscardedData(description, key);
}
