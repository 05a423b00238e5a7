using System.Globalization;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Configuration;

/// <summary>
/// Translates Kafka's listener and quorum settings. The controller listener becomes the peer listener, and every other
/// one a client listener with its name in lower case.
/// </summary>
internal sealed class KafkaListeners(SettingList settings, SettingErrors errors, List<string> warnings)
{
    private const string AnyHost = "*";
    private const int PeerPortOffset = 100;

    private readonly string[] _controllerNames =
        [.. settings.Items("controller.listener.names").Select(name => name.ToLowerInvariant())];

    private string Controller => _controllerNames.FirstOrDefault("controller");

    private int? Id =>
        int.TryParse(settings.Find(Settings.BrokerId.Key)?.Value, CultureInfo.InvariantCulture, out int id) ? id : null;

    public void Translate(SettingValues values)
    {
        List<Endpoint> bound = Parse("listeners");
        List<Endpoint> advertised = Parse("advertised.listeners");
        if (_controllerNames.Length > 1)
            errors.AddInvalid(settings.Find("controller.listener.names")!.Value, "one listener name");

        Endpoint? controller = bound.Find(each => each.Name == Controller);
        Endpoint? reachable = advertised.Find(each => each.Name == Controller) ?? controller;
        NumberVoters(reachable);
        HostAndPort? voter = settings.Items(Settings.Voters.Key)
            .Select(item => MetadataVoter.TryParse(item, out MetadataVoter? parsed) ? parsed : null)
            .FirstOrDefault(each => each is not null && each.Id.Value == Id)?.Address;
        if (controller is not null)
            settings.Derive(controller.Source, Settings.PeerBind.Key, $"{controller.Address}");
        if (reachable is not null && (voter ?? reachable.Address) is var peer && !AddressDefaults.IsWildcard(peer.Host))
            settings.AddDefault(reachable.Source, Settings.PeerAdvertised.Key, $"{peer}");

        List<Endpoint> clients = bound.FindAll(each => each.Name != Controller);
        AddClientListeners(clients, advertised, voter);
        new KafkaListenerSecurity(settings, errors, warnings)
            .Translate([.. clients.Select(each => each.Name)], Controller, values);
        ApplyRoles(controller, clients.FirstOrDefault(), voter);
    }

    private void AddClientListeners(List<Endpoint> clients, List<Endpoint> advertised, HostAndPort? voter)
    {
        foreach (Endpoint client in clients)
        {
            settings.Derive(client.Source, ListenerSettings.BindKey(client.Name), $"{client.Address}");
            if (client.Address.Host == AnyHost && voter is { } own && AddressDefaults.IsLoopback(own.Host))
                settings.AddDefault(client.Source, ListenerSettings.AdvertisedKey(client.Name), client.Advertised);
        }

        foreach (Endpoint client in advertised.Where(each => each.Name != Controller))
        {
            if (settings.Find(ListenerSettings.BindKey(client.Name)) is null)
                errors.AddInvalid(client.Source, "only names that are also in listeners");
            else
                settings.Derive(client.Source, ListenerSettings.AdvertisedKey(client.Name), client.Advertised);
        }
    }

    /// <summary>Every node needs both kinds of listener, and a Kafka node with one role configures only one.</summary>
    private void ApplyRoles(Endpoint? controller, Endpoint? client, HostAndPort? voter)
    {
        if (settings.Find("process.roles") is not { } source)
            return;

        string[] roles = settings.Items(source.Key);
        if (roles.Except(["broker", "controller"]).Any())
            errors.AddInvalid(source, "broker, controller, or both");

        if (client is not null && voter is null && settings.Find(Settings.PeerBind.Key) is null)
        {
            HostAndPort peer = client.Address with { Port = client.Address.Port + PeerPortOffset };
            settings.AddDefault(source, Settings.PeerBind.Key, $"{peer}");
            warnings.Add($"There is no controller listener, so other brokers connect to {peer}. "
                + "Set peer.bind to choose the address.");
        }

        if (roles is not ["controller"])
            return;

        warnings.Add("process.roles=controller: there are no dedicated controllers. This node also stores partitions.");
        bool hasListener = settings.All.Any(text => ListenerSettings.Match(text.Key) is not null);
        bool isSecured = settings.All.Any(text =>
            text.Key != SecuritySettings.AllowInsecure.Key && UnknownSettings.ConcernsSecurity(text.Key));
        if (controller is not null && voter is { } own && !hasListener && !isSecured)
        {
            int port = controller.Address.Port + 1;
            settings.AddDefault(source, "listeners.plaintext.bind", $"{controller.Address with { Port = port }}");
            settings.AddDefault(source, "listeners.plaintext.advertised", $"{own with { Port = port }}");
            warnings.Add($"There is no client listener, so PLAINTEXT uses port {port}. Add the client listeners of "
                + "the other brokers to listeners.");
        }
    }

    /// <summary>Kafka stores the ids of a dynamic quorum when it formats the disks, so the file lacks them.</summary>
    private void NumberVoters(Endpoint? controller)
    {
        if (settings.Find(Settings.Voters.Key) is not null
            || settings.Find("controller.quorum.bootstrap.servers") is not { } source)
        {
            return;
        }

        string[] servers = settings.Items(source.Key);
        int own = Array.FindIndex(servers, server => controller?.IsAt(server) == true);
        bool isStandalone = servers.Length == 1 && own == 0;
        string voters = string.Join(',', servers.Select((server, i) => $"{(isStandalone ? Id : i + 1)}@{server}"));
        settings.Derive(source, Settings.Voters.Key, voters);
        if (isStandalone)
            return;

        const string Remedy = "Set controller.quorum.voters to a list of id@host:port.";
        if (own >= 0 ? Id != own + 1 : Id >= 1 && Id <= servers.Length)
            errors.Add(source.Key, $"cannot determine the voters' ids from {source.Origin}. {Remedy}");
        else
            warnings.Add($"{source.Key} has no node ids; assuming {voters}. {Remedy}");
    }

    private List<Endpoint> Parse(string key)
    {
        var endpoints = new List<Endpoint>();
        foreach (string item in settings.Items(key))
        {
            SettingText source = settings.Find(key)!.Value;
            if (item.Split("://") is not [{ Length: > 0 } name, var rest]
                || !name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-')
                || !HostAndPort.TryParse(rest.StartsWith(':') ? AnyHost + rest : rest, out HostAndPort address)
                || endpoints.Exists(other => other.Name.Equals(name, StringComparison.OrdinalIgnoreCase)))
            {
                errors.AddInvalid(source, "a comma-separated list of NAME://host:port with distinct names");
                break;
            }

            endpoints.Add(new Endpoint(name.ToLowerInvariant(), address, source));
        }

        return endpoints;
    }

    private sealed record Endpoint(string Name, HostAndPort Address, SettingText Source)
    {
        public string Advertised =>
            (Address.Host == AnyHost ? Address with { Host = ListenSockets.HostName } : Address).ToString();

        public bool IsAt(string server) => HostAndPort.TryParse(server, out HostAndPort other)
            && other.Port == Address.Port
            && (other.Host == Address.Host || (AddressDefaults.IsWildcard(Address.Host)
                && (AddressDefaults.IsLoopback(other.Host) || other.Host == ListenSockets.HostName)));
    }
}
