using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Health;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster can-stop</c></summary>
internal sealed class CanStopCommand : WatchableCommand
{
    private const int MaxLines = 20;

    private readonly Argument<int[]> _brokers = new("broker")
    {
        Description = "The ids of the brokers that would be stopped together",
        Arity = ArgumentArity.OneOrMore,
    };

    public CanStopCommand()
        : base(
            "can-stop",
            "Exit with 0 if everything would stay writable without these brokers, and they could start again",
            "until the brokers can be stopped") => Arguments.Add(_brokers);

    protected override async Task<bool> ShowAsync(
        BrokerClient client, ParseResult parsed, OutputFormat format, CancellationToken token)
    {
        int[] ids = [.. parsed.GetRequiredValue(_brokers).Distinct().Order()];
        IReadOnlyList<StopBlocker> blockers = await CheckAsync(client, [.. ids.Select(id => new BrokerId(id))], token);
        bool canStop = blockers.Count == 0;
        ExitCode = canStop ? 0 : 1;
        string subject = $"{(ids.Length == 1 ? "broker" : "brokers")} {string.Join(", ", ids)}";
        string[] lines = [.. blockers.Count > MaxLines ? Summarize(blockers) : blockers.Select(each => each.Reason)];
        format.Print(new(
            new JsonObject
            {
                ["brokers"] = ids.ToJson(),
                ["canStop"] = canStop,
                ["blockers"] = blockers.Select(blocker => new JsonObject
                {
                    ["topic"] = blocker.Partition?.Topic,
                    ["partition"] = blocker.Partition?.Partition,
                    ["reason"] = blocker.Reason,
                }).ToJson(),
            },
            [
                canStop ? $"{subject} can be stopped" : $"{subject} cannot be stopped without an outage:",
                .. lines.Take(MaxLines).Select(line => $"  {line}"),
                blockers.Count > MaxLines ? $"  --format json lists all {blockers.Count}" : null,
            ]));
        return canStop;
    }

    private static IEnumerable<string> Summarize(IEnumerable<StopBlocker> blockers) => blockers
        .GroupBy(each => each.Shortfall ?? each.Reason, each => each.Reason)
        .Select(same => same.Count() is > 1 and var count ? $"{same.First()} ({count} such partitions)" : same.First());

    private static async Task<IReadOnlyList<StopBlocker>> CheckAsync(
        BrokerClient client, BrokerId[] brokers, CancellationToken token)
    {
        try
        {
            return await ClusterHealthCheck.FindStopBlockersAsync(client, brokers, token);
        }
        catch (RequestException unknown) when (unknown.Code == ErrorCode.BrokerIdNotRegistered)
        {
            throw new UsageException(unknown.Message);
        }
    }
}
