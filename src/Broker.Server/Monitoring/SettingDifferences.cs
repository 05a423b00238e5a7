using System.Globalization;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;

namespace Broker.Server.Monitoring;

/// <summary>Warns about settings that differ between brokers or from the cluster's, unless they are local.</summary>
/// <param name="voters">The number of metadata voters.</param>
internal sealed class SettingDifferences(IClusterView cluster, LiveOptions options, Func<int> voters)
{
    public const string Condition = "settings_differ";

    // One broker reports, so that the warning appears once.
    private bool IsReporter =>
        !cluster.Image.Brokers.Keys.Any(id => id.Value < cluster.Self.Value && cluster.IsAlive(id));

    public void Register(HealthConditions health)
    {
        health.Add(
            Condition, Severity.Note, () => IsReporter ? Describe() : null,
            (image, _) => Affected.Brokers(options.ValuesByBroker(image).Keys));
        health.Add(Condition, Severity.Note, DescribeMissingLogin, (_, _) => Affected.Brokers(cluster.Self));
    }

    public string? Describe()
    {
        ClusterImage image = cluster.Image;
        IReadOnlyDictionary<BrokerId, StaticValues> brokers = options.ValuesByBroker(image);
        var requests = brokers.ToDictionary(at => at.Key, at => KeptSettings.RequestedBy(at.Key, at.Value, image));
        StaticValues kept = options.KeptAt(image);
        string[] differences =
        [
            .. from setting in StaticValues.Discarding
               let byValue = brokers.Keys.ToLookup(id => requests[id][setting])
               where byValue.Any(each => each.Key != kept[setting])
               select Describe(setting, byValue, $"the cluster keeps {Show(setting, kept[setting])}"),
            .. from setting in StaticValues.Compared.Except(StaticValues.Discarding)
               let byValue = brokers.ToLookup(each => ValueOf(setting, each.Value), each => each.Key)
               where byValue.Count > 1 && DynamicSettings.ValueIn(image, BrokerId.None, setting.Key) is null
               select Describe(setting, byValue, AgreedAccess.Resolves(setting.Definition)
                   ? "all use the cluster's value"
                   : "each uses its own"),
        ];
        if (differences is [])
            return null;

        BrokerId[] stopped = [.. brokers.Keys.Where(id => id != cluster.Self && !cluster.IsAlive(id))];
        return $"some brokers have other settings than the rest of the cluster: {string.Join(", ", differences)}. "
            + "Correct the configuration of the brokers that are wrong, and restart them."
            + (!KeptSettings.Unrequested(image).Any() ? "" : " To discard data by the brokers' lower values instead, "
                + $"run `broker cluster config --delete-config {KeptValues.Config}`.")
            + (stopped is [] ? "" : " A stopped broker counts until it restarts with other settings or is "
                + $"unregistered: {NamesOf(stopped)}.");
    }

    private string? DescribeMissingLogin() => options.Access.At(cluster.Image).Authorization.RefusesAnonymous
        ? $"other brokers require a login where broker {cluster.Self} does not, so it refuses anonymous clients. "
            + "Correct its listener.security.protocol.map or ssl.client.auth, and restart it."
        : null;

    private static string Describe(SettingDeclaration setting, ILookup<string, BrokerId> byValue, string effect)
    {
        IEnumerable<string> values = byValue.Select((each, index) =>
            $"{Show(setting, each.Key) ?? (index == 0 ? "one value" : "another value")} on {NamesOf([.. each])}");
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
    private string ValueOf(SettingDeclaration setting, StaticValues values) =>
        setting.Definition == Settings.ReplicationFactor && values[setting].Length == 0
            ? DefaultReplication.BuiltIn(voters()).ToString(CultureInfo.InvariantCulture)
            : values[setting];
}
