using System.Text;
using System.Text.RegularExpressions;
using Broker.Model;
using Broker.Protocol.Input;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>The connection profile of a prepared cluster's first user, where <c>--profile NAME</c> finds it.</summary>
internal sealed partial class AdminProfile
{
    private readonly ClusterDirectory _cluster;

    /// <exception cref="UsageException">Another cluster's profile has this name.</exception>
    public AdminProfile(string name, ClusterDirectory cluster, string? home = null)
    {
        if (!ProfileName().IsMatch(name))
            throw new UsageException($"'{name}' cannot name a profile. Add --profile NAME, with letters and digits.");

        (_cluster, Location) = (cluster, Path.GetFullPath(ConnectionProfile.PathOf(name, home)));
        if (File.Exists(Location) && !IsOwn())
        {
            throw new UsageException($"{Location} is the profile of another cluster. Add --profile with a new name, or "
                + "delete that file if its cluster is gone.");
        }
    }

    public string Location { get; }

    /// <summary>False if the operator gave the profile its own CAs, and one of the cluster's is missing.</summary>
    public bool TrustsCluster => new ConnectionProfile(Location).CaFile is { } trusted && File.Exists(trusted)
        && Bundle.TrustsAll(trusted, _cluster.AuthorityFile);

    /// <summary>An existing profile only gets the current hosts, because its password may have been changed.</summary>
    public void Write()
    {
        // The cluster's directory holds the CA's key, and so may be kept on another machine.
        string authority = Path.ChangeExtension(Location, "ca.crt");
        AtomicFile.CreatePrivateDirectory(Path.GetDirectoryName(Location)!);
        AtomicFile.Write(authority, SmallFile.ReadBytes(_cluster.AuthorityFile));

        IEnumerable<HostAndPort> addresses = _cluster.BootstrapServers.Union(File.Exists(Location) ? OldPorts() : []);
        string servers = $"bootstrap.servers={string.Join(',', addresses)}";
        string text = File.Exists(Location) ? ServersLine().Replace(Read(), _ => servers) : $"""
            # deployment {_cluster.Deployment}
            {servers}
            security.protocol=SASL_SSL
            ssl.ca.location={Escape(authority)}
            sasl.mechanism=SCRAM-SHA-512
            sasl.username={Escape(_cluster.Hosts[0].Settings["sasl.bootstrap.user"] ?? "admin")}
            sasl.password={Escape(SmallFile.ReadText(_cluster.PasswordFile).TrimEnd('\r', '\n'))}

            """;
        AtomicFile.Write(Location, Encoding.UTF8.GetBytes(text));
    }

    private string Read() => SmallFile.ReadText(Location);

    /// <summary>A profile that the operator wrote names no deployment, and cannot belong to a new cluster.</summary>
    private bool IsOwn() => DeploymentLine().Match(Read()) is { Success: true } line
        ? line.Groups["id"].Value == _cluster.Deployment
        : _cluster.Hosts.Count > 0 && new ConnectionProfile(Location).CaFile is { } trusted && File.Exists(trusted)
            && Bundle.ShareAuthority(trusted, _cluster.AuthorityFile);

    /// <summary>A broker uses a new port only after its restart, which needs the profile.</summary>
    private IEnumerable<HostAndPort> OldPorts()
    {
        foreach (string server in (new ConnectionProfile(Location).BootstrapServers ?? "").Split(','))
        {
            if (HostAndPort.TryParse(server, out var old) && _cluster.BootstrapServers.Any(now => now.Host == old.Host))
                yield return old;
        }
    }

    private static string Escape(string value) => value.Replace(@"\", @"\\", StringComparison.Ordinal);

    [GeneratedRegex(@"\A\w[\w.-]*\z")]
    private static partial Regex ProfileName();

    [GeneratedRegex(@"^# deployment (?<id>\w+)", RegexOptions.Multiline)]
    private static partial Regex DeploymentLine();

    [GeneratedRegex(@"^[ \t]*bootstrap\.servers[ \t]*[=:](\\\r?\n|[^\r\n])*", RegexOptions.Multiline)]
    private static partial Regex ServersLine();
}
