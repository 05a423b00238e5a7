using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster maintenance ID</c>: sets the mode, and waits for the leadership transfers.</summary>
internal sealed class MaintenanceCommand : ResultCommand
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);

    private readonly Argument<int> _broker = new("broker") { Description = "The broker id" };
    private readonly Option<bool> _off = new("--off") { Description = "End maintenance mode" };

    public MaintenanceCommand()
        : base("maintenance", "Move leaderships off a broker, and keep its replicas and vote while it is down")
    {
        Arguments.Add(_broker);
        Options.AddAll(_off, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        var broker = new BrokerId(parsed.GetRequiredValue(_broker));
        bool isOn = !parsed.GetValue(_off);
        string? hidden = isOn ? await HiddenTopics.FindAsync(client, "their leaders are not checked", token) : null;
        if (hidden is not null)
            await Console.Error.WriteLineAsync($"broker: {hidden}");

        if (await StopsAtAsync(
            $"{(isOn ? "start" : "end")} the maintenance of broker {broker}",
            check => check.ConfigureAsync(
                ConfigResourceType.Broker, $"{broker}", [new("broker.maintenance", isOn ? "true" : null)])))
        {
            ExitCode = hidden is null ? ExitCode : 1;
            return null;
        }

        await client.Balancer.SetMaintenanceAsync(broker, isOn, token);
        string[] led = isOn ? await TransferAsync(client, broker, token) : [];
        ExitCode = led.Length > 0 || hidden is not null ? 1 : 0;
        JsonObject result = new() { ["broker"] = broker.Value, ["maintenance"] = isOn, ["leads"] = led.ToJson() };
        string text = !isOn ? $"broker {broker} is no longer in maintenance; its leaderships will return"
            : led.Length == 0 ? $"broker {broker} is in maintenance and leads no partition"
                + (hidden is null ? "" : " that you may describe")
            : $"broker {broker} is in maintenance, but still leads {led.Length} partition(s) that no other replica can "
                + $"lead now, such as {string.Join(", ", led.Take(5))}. Each needs another in-sync replica on a "
                + "broker that is not in maintenance";
        return new(result, text) { IsLine = true };
    }

    /// <summary>Returns the partitions that the broker still leads once the transfers have ended or stalled.</summary>
    private static async Task<string[]> TransferAsync(BrokerClient client, BrokerId broker, CancellationToken token)
    {
        var sinceProgress = Stopwatch.StartNew();
        for (int fewest = int.MaxValue; ; await Task.Delay(Pause, token))
        {
            (string Name, bool HasSuccessor)[] led =
            [
                .. from topic in await client.Admin.ListTopicsAsync(token)
                   from partition in topic.Partitions
                   where partition.Leader == broker
                   select ($"{topic.Name}/{partition.Index}", partition.Replicas.Count > 1),
            ];
            if (led.Length < fewest)
                sinceProgress.Restart();
            fewest = Math.Min(fewest, led.Length);
            if (!led.Any(each => each.HasSuccessor) || sinceProgress.Elapsed > StallTimeout)
                return [.. led.Select(each => each.Name)];
            client.Options.ReportWait($"broker {broker} to transfer its leaderships");
        }
    }
}
