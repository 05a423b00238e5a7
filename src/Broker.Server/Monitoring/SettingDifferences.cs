using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>Warns about settings that differ between brokers, unless they are local.</summary>
/// <param name="voters">The number of metadata voters.</param>
internal sealed class SettingDifferences(IClusterView cluster, LiveOptions options, Func<int> voters)
{
    public const string Condition = "settings_differ";

    // One broker reports, so that the warning appears once. The metadata leader may run an older release.
    private bool IsReporter => !cluster.Image.Brokers.Values.Any(each => each.Id.Value < cluster.Self.Value
        && each.Details.NewestLevel >= FeatureLevel.StaticSettings && cluster.IsAlive(each.Id));

    public void Register(HealthConditions health) =>
        health.Add(Condition, Severity.Warning, () => IsReporter ? Describe() : null, Affected.MentionedBrokers);

    public string? Describe()
    {
        ClusterImage image = cluster.Image;
        IReadOnlyDictionary<BrokerId, StaticValues> brokers = options.ValuesByBroker(image);
        string[] differences =
        [
            .. from setting in StaticValues.Compared
               let byValue = brokers.Where(each => each.Value.HasEffects || !setting.Role.IsEffect)
                   .ToLookup(each => ValueOf(setting, each.Value, image), each => each.Key)
               where byValue.Count > 1 && DynamicSettings.ValueIn(image, BrokerId.None, setting.Key) is null
               select Describe(setting, byValue),
        ];
        if (differences is [])
        {
            return DescribeMissingConfigs(image)
                ?? DescribeInherited(image, StaticValues.KeepingMost([.. brokers.Values]));
        }

        BrokerId[] stopped = [.. brokers.Keys.Where(id => id != cluster.Self && !cluster.IsAlive(id))];
        return $"the brokers were started with different settings: {string.Join(", ", differences)}. "
            + "Correct the configuration of the brokers that are wrong, and restart them."
            + (stopped is [] ? "" : " A stopped broker counts until it restarts with other settings or is "
                + $"unregistered: {NamesOf(stopped)}.");
    }

    // A leader's deletion applies to every replica, so a broker without the config undoes it, such as a new broker.
    private string? DescribeMissingConfigs(ClusterImage image)
    {
        BrokerOptions common = LiveOptions.WithDynamic(options.StaticAt(image), image.ConfigsOf(BrokerId.None));
        string[] missing =
        [
            .. from setting in StaticValues.Discarding
               let brokers = image.Brokers.Keys.Order()
                   .ToLookup(id => DynamicSettings.ValueIn(image, id, setting.Key) is not null)
               where brokers[false].Any()
               let value = setting.ValueIn(common)
               let most = brokers[true]
                   .Select(id => setting.ValueIn(LiveOptions.WithDynamic(common, image.ConfigsOf(id))))
                   .Aggregate(value, setting.Role.Discards!.KeepingMore)
               where most != value
               select $"{setting.Key} ({Show(setting, value)} on {NamesOf([.. brokers[false]])}, "
                   + $"instead of {Show(setting, most)})",
        ];
        return missing is [] ? null
            : "some brokers lack a dynamic config by which others keep more data, and delete by their own value when "
                + $"they lead: {string.Join(", ", missing)}. Set it for all brokers with "
                + "`broker cluster config --config KEY=VALUE`.";
    }

    private static string? DescribeInherited(ClusterImage image, StaticValues own)
    {
        StaticValues agreed = own.KeepingAlso(InheritedSettings.In(image));
        string[] inForce =
        [
            .. from setting in own.KeepingLessThan(agreed)
               where DynamicSettings.ValueIn(image, BrokerId.None, setting.Key) is null
               select $"{setting.Key} ({Show(setting, agreed[setting])}, not {Show(setting, own[setting])})",
        ];
        return inForce is [] ? null
            : "settings of the cluster that this one replaced still apply, because they keep more data: "
                + $"{string.Join(", ", inForce)}. Add them to the configuration of the brokers. To use the brokers' "
                + $"own values instead, run `broker cluster config --delete-config {InheritedSettings.Key}`.";
    }

    private static string Describe(SettingDeclaration setting, ILookup<string, BrokerId> byValue)
    {
        IEnumerable<string> values = byValue.Select((each, index) =>
            $"{Show(setting, each.Key) ?? (index == 0 ? "one value" : "another value")} on {NamesOf([.. each])}");
        string effect = setting.Role.Discards is null ? "each uses its own" : "the value that keeps more applies";
        return $"{setting.Key} ({string.Join("; ", values)}; {effect})";
    }

    /// <summary>Returns null for free text, such as principals or URLs, which health must not reveal.</summary>
    private static string? Show(SettingDeclaration setting, string value) =>
        value.Length == 0 ? "empty"
        : setting.Role.Discards is { } rule ? rule.Show(value)
        : setting.Role.IsEffect || setting.Definition.Type != TopicConfigType.String
            || setting.Definition.Allowed.Split(' ', ',').Contains(value) ? value
        : null;

    private static string NamesOf(BrokerId[] brokers) =>
        $"{(brokers.Length == 1 ? "broker" : "brokers")} {string.Join(", ", brokers)}";

    // Unless it is set, the replication factor depends on the cluster.
    private string ValueOf(SettingDeclaration setting, StaticValues values, ClusterImage image) =>
        setting.Definition == Settings.ReplicationFactor && values[setting].Length == 0
            ? DefaultReplication.BuiltIn(image, voters()).ToString(CultureInfo.InvariantCulture)
            : values[setting];
}
