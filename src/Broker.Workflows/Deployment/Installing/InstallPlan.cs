using System.Security.Cryptography.X509Certificates;
using System.Text;
using Broker.Protocol.Input;
using Broker.Protocol.Security;
using Broker.Server.Configuration;
using Broker.Tiering.Stores.External;

namespace Broker.Workflows.Deployment.Installing;

/// <param name="Content">Null deletes the file.</param>
/// <param name="Mode">In octal.</param>
/// <param name="Group">The owner is always root.</param>
internal sealed record FileChange(string Path, byte[]? Content, string Mode, string Group);

/// <summary>
/// The files that a bundle changes on this host. Making the plan writes nothing. The host keeps a copy of the files
/// that were last installed, so that an operator's later edits are recognized, and never overwritten.
/// </summary>
internal sealed class InstallPlan
{
    public const string RecordDirectory = Bundle.Target + "/installed";
    public const string DefaultData = "/var/lib/broker";
    public const string OwnExecutable = "/usr/local/bin/broker";
    public const string PackagedExecutable = "/usr/bin/broker";
    public const string OwnUnit = "/etc/systemd/system/broker.service";
    public const string PathsUnit = OwnUnit + ".d/deploy-paths.conf";

    private readonly string _root;
    private readonly SortedDictionary<string, string> _bundle;

    // Where each file of /etc/broker can be read now, with the content that it will have.
    private readonly Dictionary<string, string> _effective = [];

    /// <param name="root">The prefix of the host's paths; empty except in tests.</param>
    /// <param name="usesExistingData">Accepts data whose cluster cannot be established.</param>
    /// <exception cref="UsageException">The bundle is invalid, or would replace an identity or an edit.</exception>
    public InstallPlan(string bundle, bool usesExistingData, string root = "")
    {
        (_root, _bundle) = (root, Open(bundle));
        string config = _bundle[Bundle.Config];
        BrokerOptions offered = Bundle.Load(config, SmallFile.ReadBytes(config), _bundle);
        Stamp = BundleStamp.Read(bundle);
        VerifyIdentity(offered, Stamp);

        // The CA first: it marks the host as this cluster's.
        foreach ((string name, string path) in _bundle.OrderBy(file => file.Key != Bundle.Authority))
            _effective[name] = Plan(name, SmallFile.ReadBytes(path)) ? path : Installed(name);
        Options = Bundle.Load(_effective[Bundle.Config], SmallFile.ReadBytes(_effective[Bundle.Config]), _effective);
        VerifyData(usesExistingData);
        PlanUnit();
        PlanPaths();

        // The stamp last: it marks the bundle as installed.
        if (Changes.Find(change => change.Path == Installed(BundleStamp.FileName)) is { } stamp)
        {
            Changes.Remove(stamp);
            Changes.Add(stamp);
        }
    }

    /// <summary>The configuration after the installation. Its key files are readable before.</summary>
    public BrokerOptions Options { get; }

    public BundleStamp? Stamp { get; }

    public string Keystore => _effective[Bundle.Keystore];

    public string Truststore => _effective[Bundle.Authority];

    public List<FileChange> Changes { get; } = [];

    /// <summary>The contents for <see cref="RecordDirectory"/>, by name, to be written after the changes.</summary>
    public Dictionary<string, byte[]> Records { get; } = [];

    public List<string> Notes { get; } = [];

    /// <summary>Whether the Debian package supplies the executable and the unit.</summary>
    public bool IsPackaged =>
        File.Exists(_root + "/usr/lib/systemd/system/broker.service") && File.Exists(_root + PackagedExecutable);

    /// <summary>Where the broker writes.</summary>
    public string[] Directories => Store is null ? [Options.DataDirectory] : [Options.DataDirectory, Store];

    /// <summary>The directory of the remote storage; null if that is off, or is not a directory.</summary>
    public string? Store => Options.Given.GetValueOrDefault("remote.storage.url") is { } url
        && url.StartsWith("file://", StringComparison.OrdinalIgnoreCase)
            ? new Uri(url).LocalPath
            : null;

    /// <summary>The path of a bundle's file on this host.</summary>
    public string Installed(string name) => $"{_root}{Bundle.Target}/{name}";

    private static SortedDictionary<string, string> Open(string bundle)
    {
        if (!Directory.Exists(bundle))
            throw new UsageException($"{bundle} is not a directory. Copy this host's bundle here, and name it.");

        SortedDictionary<string, string> files = Bundle.Files(bundle);
        if (files.ContainsKey(Bundle.AuthorityKey))
        {
            throw new UsageException($"{bundle} holds {Bundle.AuthorityKey}, which must stay off the brokers. Copy "
                + "only this host's bundle, the directory with its name.");
        }

        string[] required = [Bundle.Config, Bundle.Keystore, Bundle.Authority];
        if (required.Except(files.Keys).FirstOrDefault() is { } lost)
            throw new UsageException($"{bundle} has no {lost}. Copy the bundle from 'broker deploy prepare' again.");

        // Copying a directory onto an earlier copy puts the new one inside it.
        return Array.Find(Directory.GetDirectories(bundle), each => File.Exists($"{each}/{Bundle.Config}")) is { } inner
            ? throw new UsageException($"{bundle} holds another bundle, {inner}. Delete both, and copy it again.")
            : files;
    }

    private byte[]? Recorded(string name) => AtomicFile.Read($"{_root}{RecordDirectory}/{name}");

    /// <summary>Null if the host has none, or only the package's sample.</summary>
    private SettingsJson? InstalledSettings() => AtomicFile.Read(Installed(Bundle.Config)) is { } content
        && !AtomicFile.AreEqual(content, Samples.PackagedConfig)
            ? SettingsJson.Parse(Installed(Bundle.Config), content)
            : null;

    private void VerifyIdentity(BrokerOptions offered, BundleStamp? stamp)
    {
        const string Remedy = "To give this host to another cluster or broker id, stop its broker, and move "
            + Bundle.Target + " and its data directory away.";
        string trusted = Installed(Bundle.Authority);

        // A host that was down during a change of the CA has no CA in common with its own bundle.
        bool isOwn = stamp is not null && BundleStamp.Read(_root + Bundle.Target)?.Deployment == stamp.Deployment;
        if (!isOwn && File.Exists(trusted) && !Bundle.ShareAuthority(trusted, _bundle[Bundle.Authority]))
            throw new UsageException($"this host belongs to another cluster: {trusted} is another CA. {Remedy}");
        if (InstalledSettings() is not { } settings)
            return;

        if (settings["broker.id"] is { } id && id != $"{offered.Id}")
            throw new UsageException($"this host is broker {id}, and the bundle is for broker {offered.Id}. {Remedy}");

        if (stamp is not null && BundleStamp.Read(_root + Bundle.Target) is { } installed)
        {
            if (stamp.Deployment != installed.Deployment)
                throw new UsageException($"this host belongs to another cluster with the same CA. {Remedy}");
            if (stamp.Revision < installed.Revision)
            {
                throw new UsageException("the bundle is older than the installed one, and would undo its changes. "
                    + $"Copy the current bundle, or delete {Installed(BundleStamp.FileName)} to go back.");
            }

            return;
        }

        // The host was set up by hand. Two clusters may have the same CA, but they have no other voter in common.
        string[] voters = (settings["metadata.voters"] ?? "").Split(',', StringSplitOptions.TrimEntries);
        if (!offered.MetadataVoters.Where(voter => voter.Id != offered.Id || offered.MetadataVoters.Count == 1)
            .Select(voter => $"{voter}").Intersect(voters).Any())
        {
            throw new UsageException(
                $"this host belongs to another cluster, whose voters are {string.Join(',', voters)}. "
                + $"If all of them have moved, correct metadata.voters in {Installed(Bundle.Config)}. {Remedy}");
        }
    }

    private void VerifyData(bool usesExistingData)
    {
        string data = Options.DataDirectory;
        string? former = InstalledSettings()?["data.dir"];
        if (former is not null && HasData(former) && !HasData(data))
        {
            throw new UsageException($"the broker's data is in {former}, and the bundle's data.dir is {data}. Stop the "
                + "broker and move its data first.");
        }

        if (HasData(data) && !File.Exists(Installed(Bundle.Authority)) && !usesExistingData)
        {
            throw new UsageException($"{data} holds the data of a broker, which may belong to another cluster. If it "
                + "is this broker's, as after reinstalling the operating system, add --use-existing-data. Otherwise "
                + "move it away.");
        }

        bool HasData(string directory) => File.Exists($"{_root}{directory}/meta.json");
    }

    /// <summary>Returns false if the host keeps its own version of the file.</summary>
    private bool Plan(string name, byte[] offered)
    {
        string path = Installed(name);
        byte[]? current = AtomicFile.Read(path);
        byte[]? recorded = Recorded(name);
        Records[name] = offered;
        if (AtomicFile.AreEqual(current, offered))
            return true;
        if (current is not null && AtomicFile.AreEqual(recorded, offered) && !IsSample())
        {
            Notes.Add($"keep {path}, which was changed on this host");
            return false;
        }

        if (current is not null && name == Bundle.Keystore)
            VerifyNewer(path);
        else if (current is not null && name == Bundle.Config)
            VerifyEditsStay(path, current, IsSample() ? current : recorded ?? Samples.PackagedConfig, offered);
        else if (current is not null && !AtomicFile.AreEqual(current, recorded))
            throw new UsageException($"{path} was changed on this host, and the bundle's differs. {KeepOne(path)}");

        if (name == Bundle.Config && InstalledSettings()?.Differences(SettingsJson.Parse(path, offered)) is { } keys)
            Notes.Add($"settings that change: {string.Join(", ", keys.DefaultIfEmpty("none"))}");
        Changes.Add(new(path, offered, "640", "broker"));
        return true;

        bool IsSample() => AtomicFile.AreEqual(current, Samples.PackagedConfig);
    }

    private static string KeepOne(string path) => $"Make the same change in the bundle, or delete {path}.";

    private static void VerifyEditsStay(string path, byte[] current, byte[] recorded, byte[] offered)
    {
        var edited = SettingsJson.Parse(path, current);
        string[] lost =
        [
            .. edited.Differences(SettingsJson.Parse(path, recorded))
                .Intersect(edited.Differences(SettingsJson.Parse(path, offered))),
        ];
        if (lost.Length > 0)
        {
            throw new UsageException(
                $"the bundle would undo this host's changes to {string.Join(", ", lost)}. {KeepOne(path)}");
        }
    }

    private void VerifyNewer(string path)
    {
        using X509Certificate2 installed = Bundle.CertificateOf(path);
        using X509Certificate2 offered = Bundle.CertificateOf(_bundle[Bundle.Keystore]);

        // No certificate is backdated to before its CA, so the dates of different CAs do not show an order.
        if (offered.Issuer == installed.Issuer && offered.NotBefore < installed.NotBefore
            && Certificates.IsCurrent(installed, DateTime.UtcNow))
        {
            throw new UsageException($"the bundle's certificate is older than {path}. Copy the current bundle.");
        }
    }

    private void PlanUnit()
    {
        const string Name = "broker.service";
        byte[]? unit = AtomicFile.Read(_root + OwnUnit);
        if (IsPackaged && unit is not null)
        {
            Notes.Add($"keep {OwnUnit}, which overrides the package's unit");
        }
        else if (!IsPackaged)
        {
            Records[Name] = Samples.Unit;
            if (unit is null || AtomicFile.AreEqual(unit, Recorded(Name)))
                AddUnit(OwnUnit, Samples.Unit);
            else if (!AtomicFile.AreEqual(unit, Samples.Unit))
                Notes.Add($"keep {OwnUnit}, which was changed on this host");
        }
    }

    // The unit's sandbox makes every other path read-only.
    private void PlanPaths()
    {
        string[] outside =
            [.. Directories.Where(path => !$"{path}/".StartsWith(DefaultData + '/', StringComparison.Ordinal))];
        if (Array.Find(outside, path => path.Any(c => c is '"' or '\\' or '%' || char.IsControl(c))) is { } odd)
            throw new UsageException($"{odd}: choose a directory without quotes, backslashes and percent signs");

        // A broker needs its data, but serves clients without its remote storage. Before version 256, systemd has no
        // WantsMountsFor.
        IEnumerable<string> sections = outside.Select(path => path == Options.DataDirectory
            ? $"[Unit]\nRequiresMountsFor=\"{path}\"\n\n[Service]\nReadWritePaths=\"{path}\"\n"
            : $"[Unit]\nWants={MountsOf(path)}\nAfter={MountsOf(path)}\n\n[Service]\nReadWritePaths=\"-{path}\"\n");
        if (outside.Length > 0)
            AddUnit(PathsUnit, Encoding.UTF8.GetBytes(string.Join('\n', sections)));
        else if (File.Exists(_root + PathsUnit))
            Changes.Add(new(_root + PathsUnit, null, "644", "root"));

        static string MountsOf(string path) => string.Join(' ', MountTable.UnitsOf(path));
    }

    private void AddUnit(string path, byte[] content)
    {
        if (!AtomicFile.Has(_root + path, content))
            Changes.Add(new(_root + path, content, "644", "root"));
    }
}
