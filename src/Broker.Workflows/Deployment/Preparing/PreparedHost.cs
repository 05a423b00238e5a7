using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Broker.Model;
using Broker.Protocol.Input;
using Broker.Server.Configuration;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>One host's bundle while it is being changed. The bundle is the only record of the host.</summary>
/// <param name="source">The bundle with its other files: its own, another host's, or none in a new cluster.</param>
internal sealed class PreparedHost(SettingsJson settings, string? source)
{
    public const string IdKey = "broker.id";
    public const string AddressKey = "peer.advertised";
    public const string RackKey = "broker.rack";
    public const string VotersKey = "metadata.voters";
    private const string AllowedHostsKey = "http.api.allowed.hosts";

    public SettingsJson Settings => settings;

    public string? Source => source;

    /// <summary>Whether <see cref="Source"/> is its own bundle.</summary>
    public bool Exists { get; private init; }

    /// <summary>The names that its certificate must have.</summary>
    public string[] Names { get; private set; } = [];

    /// <summary>Null if one has to be issued.</summary>
    public X509Certificate2? Certificate { get; set; }

    public bool HasChanged { get; set; }

    public int Id => int.Parse(settings[IdKey]!, CultureInfo.InvariantCulture);

    public HostAndPort Address => HostAndPort.TryParse(settings[AddressKey] ?? "", out HostAndPort address)
        ? address
        : throw new UsageException($"{source}: set {AddressKey} to HOST:PORT in {Bundle.Config}");

    public string Name => HostNames.Normalize(Address.Host);

    public string? Rack => settings[RackKey];

    public MetadataVoter[] Voters =>
    [
        .. from entry in (settings[VotersKey] ?? "").Split(',', StringSplitOptions.TrimEntries)
           select MetadataVoter.TryParse(entry, out MetadataVoter? voter)
               ? voter
               : throw new UsageException($"{source}: '{entry}' in {VotersKey} is not ID@HOST:PORT"),
    ];

    public static PreparedHost Read(string bundle)
    {
        string config = Path.Combine(bundle, Bundle.Config);
        string keystore = Path.Combine(bundle, Bundle.Keystore);
        PreparedHost host = new(SettingsJson.Parse(config, SmallFile.ReadBytes(config)), bundle) { Exists = true };
        if (!int.TryParse(host.Settings[IdKey], NumberStyles.None, CultureInfo.InvariantCulture, out _))
            throw new UsageException($"{config}: set {IdKey} to a number");

        X509Certificate2? issued = File.Exists(keystore) ? Bundle.CertificateOf(keystore) : null;
        string[] names = issued is null ? [] : Bundle.NamesOf(issued);
        (host.Names, host.Certificate) = names.Contains(host.Name) ? (names, issued) : ([host.Name], null);
        return host;
    }

    /// <summary>A host with the settings and additional files of this one.</summary>
    public PreparedHost Copy(int id, HostNames names)
    {
        PreparedHost copy = new(SettingsJson.Parse(Bundle.Config, settings.ToBytes()), source);
        copy.Settings.Set(IdKey, id);
        copy.Settings.Set(RackKey, null);
        copy.Names = Names;
        copy.MoveTo(names);
        return copy;
    }

    /// <summary>Gives the broker id to another machine, which gets a new key and none of the old addresses.</summary>
    public void MoveTo(HostNames names)
    {
        HostAndPort address = Address with { Host = names.Name };
        foreach (string key in settings.Keys.Where(IsAdvertised).Except([AddressKey]).ToList())
            settings.Set(key, null);
        settings.Set(AddressKey, address.ToString());
        Certificate = null;
        SetNames(names);
    }

    public void SetNames(HostNames names)
    {
        if (!Names.ToHashSet().SetEquals(names.All))
            Certificate = null;

        // The console refuses a host name that the broker does not know.
        string[] allowed =
        [
            .. (settings[AllowedHostsKey] ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries).Except(Names)
                .Union(names.All[1..]),
        ];
        settings.Set(AllowedHostsKey, allowed.Length > 0 ? string.Join(',', allowed) : null);
        Names = names.All;
    }

    public static bool IsAdvertised(string key) => key.Contains("advertised", StringComparison.OrdinalIgnoreCase);
}
