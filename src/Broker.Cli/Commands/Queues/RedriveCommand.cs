using System.CommandLine;
using System.Text.Json.Nodes;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Client.Queues;
using Broker.Model;

namespace Broker.Cli.Commands.Queues;

/// <summary><c>broker queue redrive GROUP</c></summary>
internal sealed class RedriveCommand : ResultCommand
{
    private readonly Argument<string> _group = QueueArgument.Name();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<long?> _count = new("--count", "-n") { Description = "Stop after this many records" };
    private readonly Option<bool> _plan = new("--plan", "--dry-run") { Description = "Only count the records" };
    private readonly Option<string?> _from = new("--from-topic")
    {
        Description = "Default: the group's dead-letter topic, or the only target of its dead-letter exchange",
    };

    private readonly Option<string?> _to = new("--to-topic")
    {
        Description = "Default: each record's original topic, whose other groups then receive it again too",
    };

    public RedriveCommand()
        : base("redrive", "Send a group's dead letters back for processing, except those already redriven")
    {
        Arguments.Add(_group);
        Options.AddAll(_count, _from, _to, _plan, _host);
    }

    protected override async Task<Result?> ExecuteAsync(
        BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        string group = parsed.GetRequiredValue(_group);
        RedriveOptions options = new()
        {
            MaxRecords = parsed.GetAtLeast(_count, 0L),
            DeadLetterTopic = parsed.GetValue(_from),
            TargetTopic = parsed.GetValue(_to),
            DryRun = parsed.GetValue(_plan),
        };
        if (parsed.GetValue(_host) is { } host)
            group = (await QueueArgument.FindAsync(client, new(group, host), token)).Id;
        RedriveResult result = await client.Queues.RedriveAsync(group, options, token);
        return new(
            new JsonObject
            {
                ["group"] = group,
                ["deadLetterTopic"] = result.DeadLetterTopic,
                ["done"] = !options.DryRun,
                ["redriven"] = result.Redriven,
                ["skipped"] = result.Skipped,
                ["complete"] = result.IsComplete,
            },
            $"{CountText.Of(result.Redriven, "record")} {(options.DryRun ? "would be " : "")}redriven "
                + $"from '{result.DeadLetterTopic}'{(result.IsComplete ? "" : "; more remain")}",
            result.Skipped > 0
                ? $"{CountText.Of(result.Skipped, "record")} skipped: of another group, or without content"
                : null);
    }
}
