using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Services.Configs;

namespace Broker.Server.Services.Protecting;

/// <summary>The configs that one broker applies at one image. Not thread-safe.</summary>
/// <param name="broker">Its dynamic configs count. <see cref="BrokerId.None"/> stands for a broker without any.</param>
internal sealed class EffectiveConfigs(BrokerOptions own, ClusterImage image, BrokerId broker)
{
    private readonly BrokerOptions _options = own with { Id = broker };

    /// <summary>The values of all topic and group configs that are not set.</summary>
    public Dictionary<string, string?> Defaults => field ??= TopicConfigEntry
        .All(new Dictionary<string, string>(), _options, image).Select(each => (each.Definition.Name, each.Value))
        .Concat(GroupConfigEntries.Defaults(_options, image).Select(each => (Name: each.Key, (string?)each.Value)))
        .ToDictionary();

    public string? OfBroker(string key) => DynamicSettings.Find(key)?.Definition is { } setting
        ? ConfigSynonym.Of(setting, _options, image).Select(each => each.ValueFor(key)).FirstOrDefault()
        : null;

    /// <summary>The configs of the topic and of the group with this name, whose keys are distinct.</summary>
    /// <param name="changes">They replace what is set. A null value resets a config.</param>
    public Func<string, string?> Of(string name, IReadOnlyDictionary<string, string?>? changes = null)
    {
        IReadOnlyDictionary<string, string>? ofTopic = image.FindTopic(name)?.Configs;
        IReadOnlyDictionary<string, string> ofGroup = image.ConfigsOfGroup(name);
        IReadOnlyDictionary<string, string> ofQueue = QueueConfigs.GroupDefaults(name, image);
        return ValueOf;

        // Queues and tiered topics do not inherit the broker's policy.
        string? ValueOf(string key) => key == TopicConfigTable.CleanupPolicy
            && (ValueOf(QueueConfigs.IsQueue) == "true" || ValueOf("remote.storage.enable") == "true")
                ? "delete"
                : SetValueOf(key) ?? ofQueue.GetValueOrDefault(key) ?? Defaults.GetValueOrDefault(key);

        string? SetValueOf(string key) => changes is not null && changes.TryGetValue(key, out string? value)
            ? value
            : ofTopic?.GetValueOrDefault(key) ?? ofGroup.GetValueOrDefault(key);
    }
}
