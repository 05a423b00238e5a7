using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Broker.Model;
using Broker.Server.Configuration;

namespace Broker.Workflows.Deployment.Preparing;

/// <summary>The files in a cluster's directory with which Prometheus scrapes its brokers.</summary>
internal static partial class ScrapeConfig
{
    public const string Config = "prometheus.yml";
    public const string Alerts = "alerts.yml";
    public const string Password = "metrics.password";

    /// <summary>Gives the scraper's login to each host that has none, such as a host of an earlier release.</summary>
    public static void Configure(IEnumerable<PreparedHost> hosts)
    {
        foreach (PreparedHost host in hosts.Where(each => each.Settings[MonitoringSettings.PasswordFile.Key] is null))
            host.Settings.Set(MonitoringSettings.PasswordFile.Key, $"{Bundle.Target}/{Password}");
    }

    /// <summary>The path of the password for all bundles. A missing one is recovered from a bundle, or drawn.</summary>
    public static string ProvidePassword(string directory, IEnumerable<PreparedHost> hosts)
    {
        string path = Path.Combine(directory, Password);
        if (!File.Exists(path))
        {
            AtomicFile.Write(path, hosts.Where(host => host.Source is not null)
                .Select(host => AtomicFile.Read(Path.Combine(host.Source!, Password))).OfType<byte[]>().FirstOrDefault()
                ?? Encoding.ASCII.GetBytes(RandomNumberGenerator.GetHexString(48, lowercase: true) + "\n"));
        }

        return path;
    }

    /// <summary>Returns whether a file has changed.</summary>
    /// <param name="name">The cluster's name, for the job.</param>
    public static bool Write(string directory, string name, ClusterDirectory cluster)
    {
        IEnumerable<string> targets = cluster.Hosts.Zip(
            cluster.Options, (host, options) => $"{new HostAndPort(host.Name, options.HttpBind!.Value.Port)}");
        string text = Header().Replace(
            Encoding.UTF8.GetString(Samples.ScrapeConfig),
            $"# 'broker deploy prepare' overwrites this file. It needs {Alerts}, {Bundle.Authority} and {Password} "
            + "beside it.\n");
        text = Values().Replace(text, key => key.Groups["key"].Value == "targets"
            ? $"targets: [{string.Join(", ", targets.Select(Json.Quote))}]"
            : $"job_name: {Json.Quote($"broker-{name}")}");
        return AtomicFile.Write(Path.Combine(directory, Config), Encoding.UTF8.GetBytes(text))
            | AtomicFile.Write(Path.Combine(directory, Alerts), Samples.Alerts);
    }

    [GeneratedRegex(@"\A(#.*\n)+")]
    private static partial Regex Header();

    [GeneratedRegex(@"(?<key>targets|job_name): .*")]
    private static partial Regex Values();
}
