using Broker.Model;

namespace Broker.Server.Configuration;

/// <summary>Validates the constraints between settings, once each value is valid by itself.</summary>
internal static class BrokerOptionsRules
{
    public static void Check(BrokerOptions options, SettingErrors errors)
    {
        foreach (ListenerOptions listener in options.Listeners)
        {
            CheckAdvertised(ListenerSettings.AdvertisedKey(listener.Name), listener.Advertised, errors);
            if (options.Listeners.Any(other => other.Name != listener.Name && SameBind(other.Bind, listener.Bind)))
            {
                string key = ListenerSettings.BindKey(listener.Name);
                errors.Add(key, $"another listener also binds {listener.Bind}; use a different port.");
            }
        }

        CheckAdvertised(Settings.PeerAdvertised.Key, options.PeerAdvertised, errors);
        CheckVoter(options, errors);
        RemoteStorageSettings.Check(options, errors);
        SiteSettings.Check(options, errors);
        ShareSettings.Check(options.Groups.Share, errors);
        StreamsSettings.Check(options.Groups.Streams, errors);
        HttpApiSettings.Check(options, errors);
        SchemaRegistrySettings.Check(options, errors);
        AmqpSettings.Check(options, errors);
        AddressLimits.Check(options.Connections, errors);
        CheckSharedAddresses(options, errors);
        Below(Settings.ElectionMin, options.Raft.ElectionMin, Settings.ElectionMax, options.Raft.ElectionMax, errors);
        Below(Settings.MetadataElectionMin, options.Raft.MetadataElectionMin,
            Settings.MetadataElectionMax, options.Raft.MetadataElectionMax, errors);
        if (options.Groups.MinSessionTimeout > options.Groups.MaxSessionTimeout)
        {
            errors.Add(Settings.GroupMinSession.Key, $"found {options.Groups.MinSessionTimeout.TotalMilliseconds:0}; "
                + $"must be at most {Settings.GroupMaxSession.Key}, "
                + $"which is {options.Groups.MaxSessionTimeout.TotalMilliseconds:0}.");
        }

        Below(
            Settings.ConsumerHeartbeat,
            options.Groups.Consumers.HeartbeatInterval,
            Settings.ConsumerSession,
            options.Groups.Consumers.SessionTimeout,
            errors);
        if (options.Topics.MaxMessageBytes > options.Requests.MaxRequestBytes)
        {
            errors.Add(Settings.MessageBytes.Key, $"found {options.Topics.MaxMessageBytes}; "
                + $"must be at most {Settings.RequestBytes.Key}, which is {options.Requests.MaxRequestBytes}.");
        }

        if (options.Requests.MaxRequestBytes > options.Requests.QueuedRequestBytes)
        {
            errors.Add(Settings.QueuedRequestBytes.Key, $"found {options.Requests.QueuedRequestBytes}; "
                + $"must be at least {Settings.RequestBytes.Key}, which is {options.Requests.MaxRequestBytes}.");
        }
    }

    /// <summary>A wildcard address can be bound, but clients and peers cannot connect to it.</summary>
    private static void CheckAdvertised(string key, HostAndPort address, SettingErrors errors)
    {
        if (AddressDefaults.IsWildcard(address.Host))
            errors.Add(key, $"cannot advertise the wildcard {address}; set a reachable host name or address.");
    }

    private static void CheckVoter(BrokerOptions options, SettingErrors errors)
    {
        MetadataVoter? self = options.MetadataVoters.FirstOrDefault(voter => voter.Id == options.Id);
        if (self is not null && self.Address != options.PeerAdvertised)
        {
            errors.Add(Settings.Voters.Key, $"found {self} for this broker; "
                + $"must be its {Settings.PeerAdvertised.Key}, which is {options.PeerAdvertised}.");
        }
    }

    private static void CheckSharedAddresses(BrokerOptions options, SettingErrors errors)
    {
        HostAndPort[] clients = [.. options.Listeners.Select(listener => listener.Bind)];
        if (clients.Any(client => SameBind(client, options.PeerBind)))
            errors.Add("peer.bind", $"another listener also binds {options.PeerBind}; use a different port.");
        if (options.HttpBind is { } http && clients.Append(options.PeerBind).Any(other => SameBind(other, http)))
            errors.Add("http.bind", $"another listener also binds {http}; use a different port.");
        if (options is { ServesHttpApi: true, HttpBind: null })
            errors.Add("http.api.enable", "the API needs an address; set http.bind, such as 127.0.0.1:8080.");
    }

    public static void Below(
        SettingDefinition lower, TimeSpan low, SettingDefinition upper, TimeSpan high, SettingErrors errors)
    {
        if (low >= high)
        {
            errors.Add(lower.Key, $"found {low.TotalMilliseconds:0}; "
                + $"must be less than {upper.Key}, which is {high.TotalMilliseconds:0}.");
        }
    }

    private static bool SameBind(HostAndPort left, HostAndPort right) => left == right && left.Port != 0;
}
