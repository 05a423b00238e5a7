using System.CommandLine;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Access;
using Broker.Cli.Output;
using Broker.Model;
using Broker.Server.Configuration;
using Broker.Workflows.Deployment.Installing;
using Broker.Workflows.Deployment.Preparing;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy prepare</c>: writes files, and changes no host.</summary>
internal sealed class PrepareCommand : Command
{
    private readonly Argument<string> _directory = new("directory")
    {
        Description = "The cluster's directory, for its CA and bundles. Use the same one for every later change",
    };

    private readonly Argument<string[]> _hosts = new("hosts")
    {
        Description = "Host names or addresses. NAME,NAME… gives one host several names. New hosts are added",
    };

    private readonly Option<string[]> _racks = new("--rack") { Description = "HOST=RACK; may be repeated" };
    private readonly Option<bool> _amqp = new("--amqp") { Description = "Serve AMQP over TLS on port 5671" };

    private readonly Option<bool> _registry = new("--schema-registry")
    {
        Description = "Serve the schema registry over TLS on port 8081",
    };

    private readonly Option<string?> _store = new("--remote-storage")
    {
        Description = "The object store for backups and tiered storage, such as s3://bucket/prefix",
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = "KEY=VALUE, a broker setting for every host; may be repeated",
    };

    private readonly Option<string?> _replace = new("--replace")
    {
        Description = "A dead host, whose broker id goes to the host that you name",
    };

    private readonly Option<bool> _renew = new("--renew") { Description = "Issue new certificates for all hosts" };

    private readonly Option<AuthorityStep?> _changeAuthority = new("--change-ca")
    {
        Description = "Change to the CA in DIRECTORY/new-ca, or a generated one. Run trust, issue and finish in turn",
    };

    private readonly Option<int> _days = CreateCertificatesCommand.Days();

    private readonly Option<string?> _profile = new("--profile")
    {
        Description = "The name of the admin's connection profile; by default, that of the directory",
    };

    public PrepareCommand()
        : base("prepare", "Write a cluster's CA, admin profile and one bundle per host; add, replace or renew hosts")
    {
        Arguments.Add(_directory);
        Arguments.Add(_hosts);
        Options.AddAll(_racks, _amqp, _registry, _store, _set, _replace, _renew, _changeAuthority, _days, _profile);
        Options.AddAll(CommonOptions.Format(), DryRun.Option());
        SetAction(RunAsync);
    }

    private static TextTable TableOf(ClusterDirectory cluster) => new(
        ["BROKER", "HOST", "RACK", "ROLE", "CERTIFICATE EXPIRES", "BUNDLE", ""],
        cluster.Hosts.Select(host => new[]
        {
            $"{host.Id}", host.Name, host.Rack ?? "-", RoleOf(host),
            $"{host.Certificate!.NotAfter.ToUniversalTime():yyyy-MM-dd}", cluster.BundleOf(host), StatusOf(host),
        }));

    private static JsonObject ToJson(ClusterDirectory cluster, string profile, string profileFile) => new()
    {
        ["profile"] = profile,
        ["profileFile"] = profileFile,
        ["hosts"] = cluster.Hosts.Select(host => new JsonObject
        {
            ["broker"] = host.Id,
            ["host"] = host.Name,
            ["rack"] = host.Rack,
            ["role"] = RoleOf(host),
            ["certificateExpiresAt"] = new DateTimeOffset(host.Certificate!.NotAfter.ToUniversalTime()),
            ["bundle"] = cluster.BundleOf(host),
            ["status"] = StatusOf(host),
        }).ToJson(),
    };

    private static string RoleOf(PreparedHost host) =>
        host.Voters.Any(voter => voter.Id.Value == host.Id) ? "voter" : "observer";

    private static string StatusOf(PreparedHost host) =>
        !host.Exists ? "created" : host.HasChanged ? "updated" : "unchanged";

    private static void PrintNextSteps(TextWriter output, ClusterDirectory cluster, ClusterChange change, bool isNew)
    {
        PreparedHost[] changed =
        [
            .. cluster.Hosts.Where(host => host.HasChanged)
                .OrderBy(host => host.Exists && !change.Hosts.Any(named => named.Name == host.Name)),
        ];
        if (changed.Length == 0)
            return;

        BrokerOptions first = cluster.Options[0];
        int?[] ports = [.. first.Listeners.Select(each => each.Bind.Port), first.HttpBind?.Port];
        ports = [.. ports, .. ((string[])["amqp.bind", "schema.registry.bind"]).Select(PortOf)];
        output.WriteLine();
        if (change.Replaced is { } old)
            output.WriteLine($"Make sure that the old {old} cannot start its broker again.");
        output.WriteLine($"Open port {first.PeerBind.Port} between the hosts, and "
            + $"{string.Join(", ", ports.OfType<int>())} to clients. Copy each new or updated bundle to its host, and "
            + "install it there, as in:");
        (string name, string bundle) = (Shell.Quote(changed[0].Name), Shell.Quote(cluster.BundleOf(changed[0])));
        bool isFresh = !changed[0].Exists || change.Replaced is not null;
        string files = isFresh ? $"{Shell.Quote(Installer.ExecutableToCopy)} {bundle}" : bundle;
        output.WriteLine($"  scp -r {files} {HostNames.ScpTarget(changed[0].Name)}");
        output.WriteLine($"  ssh {name} sudo {(isFresh ? "./broker" : "broker")} deploy install {name}");
        if (isNew)
            output.WriteLine("An installation waits for the other hosts, so add --no-wait on all but the last.");
        else if (change.Settings.Count > 0 || change.Racks.Count > 0)
            output.WriteLine("A running broker needs a restart for new settings: see 'broker deploy restart --help'.");

        int? PortOf(string key) =>
            HostAndPort.TryParse(cluster.Hosts[0].Settings[key] ?? "", out var bind) ? bind.Port : null;
    }

    /// <param name="prepare">The command for the next step; null if this run took none.</param>
    private static void PrintAuthorityChange(
        TextWriter output, ClusterDirectory cluster, AdminProfile profile, string? prepare)
    {
        if (prepare is null)
        {
            if (cluster.AuthorityChange.LastStep is { } last and not AuthorityStep.Finish)
            {
                string next = last == AuthorityStep.Trust ? "issue" : "finish";
                Console.Error.WriteLine($"warning: the CA is being changed, and the next step is --change-ca {next}");
            }

            return;
        }

        if (!profile.TrustsCluster)
            Console.Error.WriteLine($"warning: give {profile.Location} the CAs of {cluster.AuthorityFile}");
        output.WriteLine();
        foreach (string line in AuthorityGuide.NextSteps(cluster, prepare))
            output.WriteLine(line);
    }

    private ClusterChange ChangeOf(ParseResult parsed)
    {
        Dictionary<string, JsonNode> settings = [];
        if (parsed.GetValue(_amqp))
        {
            settings["amqp.bind"] = "*:5671";
            settings["amqp.security.protocol"] = "SASL_SSL";

            // Most AMQP clients support only PLAIN.
            settings["listener.name.amqp.sasl.enabled.mechanisms"] = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";
        }

        if (parsed.GetValue(_registry))
            settings["schema.registry.bind"] = "*:8081";
        if (parsed.GetValue(_store) is { } store)
            settings["remote.storage.url"] = store is not "" ? store : throw new UsageException("the URL is empty");
        foreach ((string key, string? value) in CommonOptions.Pairs(parsed.GetValue(_set) ?? [], _set.Name))
            settings[key.Trim().ToLowerInvariant()] = value!;

        Dictionary<string, string> racks = [];
        foreach (string text in parsed.GetValue(_racks) ?? [])
        {
            (string host, string? rack) = CommonOptions.Pairs([text], _racks.Name).Single();
            if (rack is null or "" || !racks.TryAdd(HostNames.Normalize(host), rack))
                throw new UsageException($"{_racks.Name} {text}: give each host exactly one rack");
        }

        return new ClusterChange([.. (parsed.GetValue(_hosts) ?? []).Select(HostNames.Parse)])
        {
            Replaced = parsed.GetValue(_replace) is { } old ? HostNames.Normalize(old) : null,
            Racks = racks,
            Settings = settings,
            Renews = parsed.GetValue(_renew),
            AuthorityStep = parsed.GetValue(_changeAuthority),
            Validity = CreateCertificatesCommand.ValidityOf(parsed, _days),
        };
    }

    private async Task RunAsync(ParseResult parsed, CancellationToken token)
    {
        string path = Path.TrimEndingDirectorySeparator(parsed.GetRequiredValue(_directory));
        string name = parsed.GetValue(_profile) ?? Path.GetFileName(Path.GetFullPath(path));
        ClusterChange change = ChangeOf(parsed);
        try
        {
            ClusterDirectory cluster = new(path);
            AdminProfile profile = new(name, cluster);
            bool isNew = cluster.Hosts.Count == 0;
            bool hadOneVoter = cluster.Hosts is [{ Voters.Length: 1 }, ..];
            if (change.AuthorityStep == AuthorityStep.Finish && cluster.AuthorityChange.LastStep == AuthorityStep.Issue)
            {
                ClusterDirectory planned = new(path);
                planned.Plan(change);
                await AuthorityGuide.VerifyInstalledAsync(planned, Console.Error.WriteLine, token);
            }

            if (parsed.IsDryRun())
            {
                cluster.Plan(change);
                string hosts = string.Join(", ", cluster.Hosts.Select(host => $"{host.Name} (broker {host.Id})"));
                DryRun.Print(parsed, $"write the bundles of {hosts} to {path}, and the profile {profile.Location}");
                return;
            }

            cluster.Apply(change);
            profile.Write();
            bool hasNewScrapeConfig = ScrapeConfig.Write(path, name, cluster);

            parsed.PrintResult(ToJson(cluster, name, profile.Location), TableOf(cluster));
            TextWriter output = parsed.GetFormat().ProgressWriter();
            output.WriteLine($"The admin's profile is {profile.Location}. Use it with --profile {name}.");
            if (hasNewScrapeConfig)
                output.WriteLine($"Prometheus can scrape the brokers with {Path.Combine(path, ScrapeConfig.Config)}.");
            if (isNew)
                output.WriteLine($"Keep {path} private and backed up: it has the CA's key and the admin's password.");
            if (cluster.Hosts[0].Voters.Length < 3)
                Console.Error.WriteLine("warning: with fewer than three voters, the cluster tolerates no failed host");
            else if (hadOneVoter)
                Console.Error.WriteLine("warning: install the first host's updated bundle too");
            if (cluster.Hosts.Count > 1 && change.Settings.GetValueOrDefault("remote.storage.url") is { } store
                && $"{store}".StartsWith("file:", StringComparison.OrdinalIgnoreCase))
            {
                Console.Error.WriteLine($"warning: backups need the same network share at {store} on all hosts");
            }

            if (change.AuthorityStep is null)
                PrintNextSteps(output, cluster, change, isNew);
            string prepare = $"broker deploy prepare {Shell.Quote(path)}"
                + (parsed.GetValue(_profile) is null ? "" : $" --profile {name}");
            PrintAuthorityChange(output, cluster, profile, change.AuthorityStep is null ? null : prepare);
        }
        catch (CryptographicException e)
        {
            throw new IOException($"cannot use the CA in {path}: {e.Message}", e);
        }
    }
}
