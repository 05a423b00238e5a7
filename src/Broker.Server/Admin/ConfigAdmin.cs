using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Routing.Requests;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Admin;

/// <summary>
/// Describes and changes the configs of one resource. Those of another broker are forwarded to it, because only that
/// broker knows its static configuration. Thread-safe.
/// </summary>
internal sealed class ConfigAdmin(
    BrokerId self, ConfigService configs, ConfigAlteration alteration, BrokerConfigRequests brokers)
{
    /// <returns>Ordered by name, each with whether it is set on the resource itself.</returns>
    public async Task<IEnumerable<(EffectiveConfig Config, bool IsOverridden)>> DescribeAsync(
        CallContext call, sbyte type, string name)
    {
        sbyte own = type switch
        {
            ConfigResource.Topic => ConfigSynonym.OnTopic,
            ConfigResource.Group => ConfigSynonym.OnGroup,
            _ => name.Length > 0 ? ConfigSynonym.OnBroker : ConfigSynonym.OnAllBrokers,
        };
        IEnumerable<EffectiveConfig> all = OtherBroker(type, name) is { } other
            ? await brokers.DescribeAsync(call, other)
            : await DescribeLocallyAsync(call, type, name);
        return all.OrderBy(each => each.Name, StringComparer.Ordinal).Select(each => (each, each.Source == own));
    }

    /// <param name="values">Null restores a config's default.</param>
    public Task AlterAsync(CallContext call, sbyte type, string name, Dictionary<string, string?> values) =>
        OtherBroker(type, name) is { } other
            ? brokers.AlterAsync(call, other, ChangesOf(values))
            : AlterLocallyAsync(call, type, name, values);

    /// <summary>Validates the values on this broker, so it also works for a broker that is down.</summary>
    public async Task AlterLocallyAsync(CallContext call, sbyte type, string name, Dictionary<string, string?> values)
    {
        var resource = new ConfigResource(type, name, ReplacesAll: false, ChangesOf(values));
        AdminException.ThrowIfFailed((await alteration.AlterAsync(call, [resource], validateOnly: false))[0]);
    }

    private static ImmutableArray<ConfigChange> ChangesOf(Dictionary<string, string?> values) =>
    [
        .. values.Select(each =>
            new ConfigChange(each.Key, each.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, each.Value)),
    ];

    private async Task<IEnumerable<EffectiveConfig>> DescribeLocallyAsync(CallContext call, sbyte type, string name)
    {
        DescribedConfigs found = (await configs.DescribeAsync(call, [new(type, name, null)]))[0];
        AdminException.ThrowIfFailed(found.Error, found.Message);
        return found.Entries.Select(each => new EffectiveConfig(
            each.Name, each.Value, each.Synonyms[0].Source, each.IsReadOnly, each.Type == TopicConfigType.Password));
    }

    private BrokerId? OtherBroker(sbyte type, string name) =>
        type == ConfigResource.Broker && BrokerConfigRequest.ReadBroker(name, out BrokerId broker) is null
        && broker != BrokerId.None && broker != self
            ? broker
            : null;
}
