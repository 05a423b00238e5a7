using System.Security.Cryptography;
using System.Text;
using Broker.Model;
using Broker.Protocol.Input;
using Broker.Server.Configuration;
using Broker.Server.Security.Tls;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>
/// The operator's directory for one cluster: its CA, the first admin password, and a bundle for each host. The bundles
/// are its only state, so edits in them are kept, and repeating an interrupted change completes it.
/// </summary>
internal sealed class ClusterDirectory
{
    private readonly string _path;

    public ClusterDirectory(string path)
    {
        (_path, AuthorityChange) = (path, new(path));
        Hosts =
        [
            .. (Directory.Exists(path) ? Directory.GetDirectories(path) : [])
                .Where(bundle => File.Exists(Path.Combine(bundle, Bundle.Config)))
                .Select(PreparedHost.Read).OrderBy(host => host.Id),
        ];
        if (Hosts.GroupBy(host => host.Id).FirstOrDefault(same => same.Count() > 1) is { } twins)
        {
            throw new UsageException($"{string.Join(" and ", twins.Select(host => host.Source))} both have broker id "
                + $"{twins.Key}. Move the copy out of {path}.");
        }

        if (Hosts.Count == 0 && Directory.Exists(path) && Directory.GetFileSystemEntries(path)
            .FirstOrDefault(entry => !IsOwn(entry)) is { } foreign)
        {
            throw new UsageException($"{path} has no bundles, and holds {Path.GetFileName(foreign)}. Name a new "
                + "directory. To use an existing CA, copy only ca.crt and ca.key there.");
        }

        if (Hosts.Count > 0 && !File.Exists(AuthorityFile))
            throw new UsageException($"{AuthorityFile} is missing. Restore it: the brokers would not trust a new CA.");
        if (Hosts.Select(host => Path.Combine(host.Source!, Bundle.Authority)).Where(File.Exists)
            .FirstOrDefault(trusted => !Bundle.ShareAuthority(trusted, AuthorityFile)) is { } other)
        {
            throw new UsageException($"{other} is another CA than {AuthorityFile}. Restore this cluster's files.");
        }

        string[] stamped =
            [.. Hosts.Select(host => BundleStamp.Read(host.Source!)?.Deployment).OfType<string>().Distinct()];
        Deployment = stamped switch
        {
            [] => RandomNumberGenerator.GetHexString(32, lowercase: true),
            [var only] => only,
            _ => throw new UsageException(
                $"{path} has bundles of several clusters, as their {BundleStamp.FileName} shows. Move the others out."),
        };
    }

    /// <summary>See <see cref="BundleStamp.Deployment"/>.</summary>
    public string Deployment { get; }

    /// <summary>Ordered by id.</summary>
    public List<PreparedHost> Hosts { get; }

    public AuthorityChange AuthorityChange { get; }

    public string AuthorityFile => Path.Combine(_path, Bundle.Authority);

    public string PasswordFile => Path.Combine(_path, Bundle.Password);

    /// <summary>The hosts' configurations after <see cref="Apply"/>, in the order of <see cref="Hosts"/>.</summary>
    public IReadOnlyList<BrokerOptions> Options { get; private set; } = [];

    public IEnumerable<HostAndPort> BootstrapServers => Options.Select(each => each.Listeners[0].Advertised);

    public string BundleOf(PreparedHost host) => Path.Combine(_path, host.Name);

    /// <summary>Validates the change, and makes it in memory. Returns the hosts that need a certificate.</summary>
    public PreparedHost[] Plan(ClusterChange change)
    {
        bool isNew = Hosts.Count == 0;
        ClusterLayout.Apply(Hosts, change);
        ScrapeConfig.Configure(Hosts);
        Hosts.Sort((left, right) => left.Id.CompareTo(right.Id));
        Options =
        [
            .. Hosts.Select(host => Bundle.Load(
                Path.Combine(BundleOf(host), Bundle.Config), host.Settings.ToBytes(), FilesOf(host))),
        ];
        if (Hosts.Find(host => host.Source != BundleOf(host) && IsTaken(host)) is { } moved)
            throw new UsageException($"{BundleOf(moved)} is in the way of broker {moved.Id}'s bundle. Move it away.");

        if (change.AuthorityStep is { } step && AuthorityChange.Validate(step, change.Validity))
            return [.. Hosts];

        // An interrupted step may have left certificates of the other CA.
        PreparedHost[] uncertified =
        [
            .. Hosts.Where(host => change.Renews || host.Certificate is null
                || (change.AuthorityStep is not null && AuthorityChange.LastStep is not null
                    && !AuthorityChange.HasIssued(host.Certificate))),
        ];
        string key = Path.Combine(_path, Bundle.AuthorityKey);
        if (!isNew && uncertified.Length > 0 && !File.Exists(key))
            throw new UsageException($"{key} is missing, and is needed to issue certificates. Copy it back.");
        if (uncertified.Length > 0 && change.AuthorityStep is null && CertificateAuthority.Exists(_path))
            new CertificateAuthority(_path, TimeProvider.System).Verify(change.Validity);
        return uncertified;
    }

    /// <summary>Validates the whole change before it writes anything.</summary>
    public void Apply(ClusterChange change)
    {
        bool isNew = Hosts.Count == 0;
        PreparedHost[] uncertified = Plan(change);
        AtomicFile.CreatePrivateDirectory(_path);
        if (change.AuthorityStep is { } step)
            AuthorityChange.Apply(step);
        CertificateAuthority? authority = uncertified.Length > 0 ? new(_path, TimeProvider.System) : null;
        authority?.Verify(change.Validity);
        if (isNew)
            Bundle.RequireRoot(AuthorityFile);

        if (!File.Exists(PasswordFile))
        {
            AtomicFile.Write(PasswordFile, FilesOf(Hosts[0]).TryGetValue(Bundle.Password, out string? copy)
                ? SmallFile.ReadBytes(copy)
                : Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(48, lowercase: true) + "\n"));
        }

        // New hosts first, because they copy from a bundle that may be renamed.
        foreach (PreparedHost host in Hosts.OrderBy(host => host.Exists))
            Write(host, uncertified.Contains(host) ? authority : null, change);
    }

    private bool IsTaken(PreparedHost host) => Path.Exists(BundleOf(host)) && (host.Exists || !IsOwn(BundleOf(host)));

    private static SortedDictionary<string, string> FilesOf(PreparedHost host) =>
        host.Source is null ? [] : Bundle.Files(host.Source);

    // Hidden files and empty directories may be left by an interrupted run.
    private static bool IsOwn(string entry) =>
        Path.GetFileName(entry) is Bundle.Authority or Bundle.AuthorityKey or Bundle.Password or ['.', ..]
        || Path.GetFileName(entry) is ScrapeConfig.Password or ScrapeConfig.Config or ScrapeConfig.Alerts
        || (Directory.Exists(entry) && Bundle.Files(entry).Count == 0 && Directory.GetDirectories(entry).Length == 0);

    private void Write(PreparedHost host, CertificateAuthority? issuer, ClusterChange change)
    {
        string bundle = host.Exists ? host.Source! : BundleOf(host);
        string config = Path.Combine(bundle, Bundle.Config);
        AtomicFile.CreatePrivateDirectory(bundle);

        // A file without a new value keeps its comments and layout.
        if (!host.Exists || SettingsJson.Parse(config, SmallFile.ReadBytes(config)).Differences(host.Settings).Any())
            host.HasChanged |= AtomicFile.Write(config, host.Settings.ToBytes());

        SortedDictionary<string, string> files = host.Exists ? [] : FilesOf(host);
        files[ScrapeConfig.Password] = ScrapeConfig.ProvidePassword(_path, Hosts);
        files.Remove(Bundle.Config);
        files.Remove(Bundle.Keystore);
        files.Remove(BundleStamp.FileName);
        files[Bundle.Authority] = AuthorityFile;
        if (!File.Exists(Path.Combine(bundle, Bundle.Password)))
            files.TryAdd(Bundle.Password, PasswordFile);
        foreach ((string name, string source) in files)
            host.HasChanged |= AtomicFile.Write(Path.Combine(bundle, name), SmallFile.ReadBytes(source));

        if (issuer is not null)
        {
            string keystore = Path.Combine(bundle, Bundle.Keystore);
            File.Move(issuer.IssueBroker(host.Id, host.Names, change.Validity), keystore, overwrite: true);
            (host.Certificate, host.HasChanged) = (Bundle.CertificateOf(keystore), true);
        }

        (BundleStamp? stamp, string digest) = (BundleStamp.Read(bundle), BundleStamp.DigestOf(bundle, host.Settings));
        int revision = (stamp?.Revision ?? 0) + (stamp?.Digest == digest ? 0 : 1);
        string? peers =
            change.AuthorityStep is null ? stamp?.Peers : string.Join(',', Hosts.Select(each => each.Address));
        host.HasChanged |= new BundleStamp(Deployment, revision) { Digest = digest, Peers = peers }.Write(bundle);
        if (bundle != BundleOf(host))
            Directory.Move(bundle, BundleOf(host));
    }
}
