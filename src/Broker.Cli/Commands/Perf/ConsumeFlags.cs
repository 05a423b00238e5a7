using System.CommandLine;
using Broker.Client;

namespace Broker.Cli.Commands.Perf;

/// <summary>The options of the <c>perf</c> commands that read.</summary>
internal sealed class ConsumeFlags(bool isEndToEnd)
{
    private readonly Option<int?> _groups = new("--groups") { Description = "Each reads all records; default: 1" };
    private readonly Option<int?> _consumers = new("--consumers") { Description = "Members per group; default: 1" };
    private readonly Option<string?> _prefix = new("--group-prefix")
    {
        Description = "Prefix of the temporary groups' ids; default: perf",
    };

    private readonly Option<string?> _from = new("--from")
    {
        Description = $"Start at {PositionText.Forms}; default: earliest",
    };

    private readonly Option<bool> _queue = new("--queue")
    {
        Description = "Use share groups; a record counts when the broker has confirmed its acceptance",
    };

    public Option[] All => [_queue, _groups, _consumers, _prefix, .. isEndToEnd ? [] : (Option[])[_from]];

    public ConsumePlan Read(ParseResult parsed)
    {
        (int groups, int consumers) = (ClientCount.Read(parsed, _groups), ClientCount.Read(parsed, _consumers));
        if (groups * consumers > ClientCount.Max)
            throw new UsageException($"--groups times --consumers must be at most {ClientCount.Max}");
        StartPosition from =
            isEndToEnd ? StartPosition.Latest : PositionText.Parse("--from", parsed.GetValue(_from) ?? "earliest");
        return new(groups, consumers, parsed.GetValue(_prefix) ?? "perf", from, parsed.GetValue(_queue));
    }
}
