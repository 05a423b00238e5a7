using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Administration;
using Broker.Model;

namespace Broker.Cli.Commands.Cluster;

/// <summary><c>broker cluster log-level</c></summary>
internal sealed class LogLevelCommand : ResultCommand
{
    private readonly Argument<int?> _broker = new("broker")
    {
        Description = "A broker id; omit it for all running brokers",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string[]> _set = new("--set")
    {
        Description = "LOGGER=LEVEL, or LEVEL for the root logger: TRACE, DEBUG, INFO, WARN, ERROR, FATAL or OFF "
            + "(repeatable)",
    };

    private readonly Option<string[]> _reset = new("--reset")
    {
        Description = "Let this logger inherit its level again (repeatable)",
    };

    public LogLevelCommand()
        : base("log-level", "Show the brokers' log levels, or change them until the next restart")
    {
        Arguments.Add(_broker);
        Options.AddAll(_set, _reset, DryRun.Option());
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        Dictionary<string, string?> changes = CommonOptions.Pairs(
            (parsed.GetValue(_set) ?? []).Select(text => text.Contains('=') ? text : $"root={text}"), "--set");
        foreach (string logger in (parsed.GetValue(_reset) ?? []).Distinct())
        {
            if (!changes.TryAdd(logger, null))
                throw new UsageException($"--reset {logger}: also set by --set; use only one of them");
        }

        IEnumerable<BrokerId> brokers = parsed.GetValue(_broker) is { } id
            ? [new BrokerId(id)]
            : (await client.Admin.DescribeClusterAsync(token)).Brokers.Select(broker => broker.Id).Order();
        if (await StopsAtAsync(
            $"{DryRun.Describe(changes)} in the loggers of broker {string.Join(", ", brokers)}",
            check => Task.WhenAll(
                brokers.Select(each => check.ConfigureAsync(ConfigResourceType.BrokerLogger, $"{each}", changes)))))
        {
            return null;
        }

        List<(BrokerId Broker, ConfigEntry Logger)> levels = [];
        foreach (BrokerId broker in brokers)
        {
            try
            {
                if (changes.Count > 0)
                    await client.Configs.AlterAsync(ConfigResourceType.BrokerLogger, $"{broker}", changes, token);
                var all = await client.Configs.DescribeAsync(ConfigResourceType.BrokerLogger, $"{broker}", token);
                levels.AddRange(all.Where(logger => changes.Count == 0 || changes.ContainsKey(logger.Name))
                    .Select(logger => (broker, logger)));
            }
            catch (Exception e) when (e is RequestException or UnreachableException)
            {
                Console.Error.WriteLine($"broker: {e.Message}");
                ExitCode = 1;
            }
        }

        return ResultOf(levels);
    }

    private static Result ResultOf(List<(BrokerId Broker, ConfigEntry Logger)> levels)
    {
        JsonArray json = levels.Select(each => new JsonObject
        {
            ["broker"] = each.Broker.Value,
            ["logger"] = each.Logger.Name,
            ["level"] = each.Logger.Value,
        }).ToJson();
        return new(
            json,
            levels.Count > 0
                ? new TextTable(
                    ["BROKER", "LOGGER", "LEVEL"],
                    levels.Select(each => new[] { $"{each.Broker}", each.Logger.Name, each.Logger.Value ?? "" }))
                : null);
    }
}
