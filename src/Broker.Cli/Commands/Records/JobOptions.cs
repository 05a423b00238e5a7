using System.CommandLine;
using Broker.Client;

namespace Broker.Cli.Commands.Records;

/// <summary>The options of <c>broker produce</c> that control a record's delivery from a queue.</summary>
internal sealed class JobOptions
{
    private readonly Option<string?> _group = new("--group-id") { Description = "In a queue: the ordered group" };
    private readonly Option<int?> _priority = new("--priority") { Description = "In a queue: 0 to 9; default: 4" };
    private readonly Option<string?> _delay = new("--delay") { Description = "In a queue: deliver after, such as 5m" };
    private readonly Option<string?> _ttl = new("--ttl") { Description = "In a queue: expire after, such as 1h" };

    public Option[] Options => [_group, _priority, _delay, _ttl];

    public ProducerRecord Apply(ParseResult parsed, ProducerRecord record)
    {
        if (parsed.GetValue(_group) is { } group)
            record = record.WithGroupId(group != "" ? group : throw new UsageException("--group-id needs an id"));
        if (parsed.GetAtLeast(_priority, 0) is { } level)
            record = record.WithPriority(level <= 9 ? level : throw new UsageException("--priority is from 0 to 9"));
        if (parsed.GetDuration(_delay) is { } delay)
            record = record.WithDelay(delay);
        return parsed.GetDuration(_ttl) is { } timeToLive ? record.WithTimeToLive(timeToLive) : record;
    }
}
