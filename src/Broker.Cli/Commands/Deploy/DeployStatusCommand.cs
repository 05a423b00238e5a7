using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Workflows.Deployment.Status;

namespace Broker.Cli.Commands.Deploy;

/// <summary><c>broker deploy status</c></summary>
internal sealed class DeployStatusCommand : ResultCommand
{
    private readonly Argument<string?> _directory = new("directory")
    {
        Description = "The cluster's directory, with the bundles to compare. Its name is the default profile",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public DeployStatusCommand()
        : base("status", "Show each host's release, bundle, certificate and links. Exit with 1 if work is left") =>
        Arguments.Add(_directory);

    protected override string? DefaultProfile(ParseResult parsed) =>
        parsed.GetValue(_directory) is { Length: > 0 } path
        && Path.GetFileName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path))) is var name
        && File.Exists(ConnectionProfile.PathOf(name))
            ? ConnectionProfile.PathOf(name)
            : null;

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        PreparedBundle[]? bundles = parsed.GetValue(_directory) is { } path ? PreparedBundle.ReadAll(path) : null;
        FleetStatus status = new(await FleetSurvey.ObserveAsync(client, token), bundles, DateTimeOffset.UtcNow);
        ExitCode = status.Tasks.Count == 0 ? 0 : 1;
        return new(
            new JsonObject { ["hosts"] = status.Hosts.Select(ToJson).ToJson(), ["tasks"] = status.Tasks.ToJson() },
            () => Print(status));
    }

    private static void Print(FleetStatus status)
    {
        TextTable.Print(
            ["BROKER", "HOST", "RELEASE", "BUNDLE", "RESTART", "CERTIFICATE EXPIRES", "LINKS OUT", "LINKS IN"],
            status.Hosts.Select(ToRow));
        Console.WriteLine();
        Console.WriteLine(status.Tasks.Count == 0 ? "Nothing is left to do." : "Left to do:");
        foreach (string task in status.Tasks)
            Console.WriteLine($"  {task}");
    }

    private static string[] ToRow(HostStatus status)
    {
        ObservedHost host = status.Observed;
        return
        [
            $"{host.Id}", host.Host, host.Release?.Split('+')[0] ?? "unknown", NameOf(status.Bundle),
            host.Report switch
            {
                null => "unknown",
                { Obstacles.Count: > 0 } => "would fail",
                { Changes.Count: > 0 } => "pending",
                _ => "not needed",
            },
            host.Report is null ? "unknown"
                : host.Report.CertificateExpiry is { } expiry ? $"{expiry.UtcDateTime:yyyy-MM-dd}" : "-",
            Describe(status.Outbound, "to"), Describe(status.Inbound, "from"),
        ];

        string Describe(BrokerId[] down, string direction) => host.Failure is not null ? "unknown"
            : down is [] ? "up"
            : $"down {direction} {string.Join(',', down)}";
    }

    private static JsonObject ToJson(HostStatus status)
    {
        ObservedHost host = status.Observed;
        return new()
        {
            ["broker"] = host.Id.Value,
            ["host"] = host.Host,
            ["observed"] = host.Failure is null,
            ["release"] = host.Release,
            ["bundle"] = NameOf(status.Bundle),
            ["restartNeededFor"] = host.Report?.Changes.ToJson(),
            ["startObstacles"] = host.Report?.Obstacles.ToJson(),
            ["certificateExpiresAt"] = host.Report?.CertificateExpiry,
            ["linksDownTo"] = Ids(status.Outbound),
            ["linksDownFrom"] = Ids(status.Inbound),
        };

        JsonArray? Ids(BrokerId[] down) => host.Failure is null ? down.Select(id => id.Value).ToJson() : null;
    }

    private static string NameOf(BundleState state) => $"{state}".ToLowerInvariant();
}
