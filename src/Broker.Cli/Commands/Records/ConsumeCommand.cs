using System.CommandLine;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Admin;

namespace Broker.Cli.Commands.Records;

/// <summary><c>broker consume</c>: prints the records of a topic.</summary>
internal sealed class ConsumeCommand : ClientCommand
{
    private readonly Argument<string> _topic = QueueArgument.TopicOrName();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<string?> _from = new("--from")
    {
        Description = $"Start at {PositionText.Forms}, or -N records before the end; default: latest. "
            + "With --group: earliest (default) or latest, for partitions without a committed offset",
    };

    private readonly Option<string?> _group = new("--group", "-g")
    {
        Description = "Join this consumer group, and commit the offsets of printed records",
    };

    private readonly Option<string> _isolation = new("--isolation", "--isolation-level")
    {
        Description = "read_uncommitted also prints the records of aborted and open transactions",
        DefaultValueFactory = _ => "read_committed",
    };

    private readonly Option<long?> _last = new("--last")
    {
        Description = "Print the last N records of each partition and exit",
    };

    private readonly Option<long?> _count = new("--count", "-n") { Description = "Exit after this many records" };
    private readonly Option<int?> _partition = new("--partition") { Description = "Read only this partition" };
    private readonly Option<bool> _untilEnd = new("--until-end", "-e")
    {
        Description = "Exit at the current end of the topic instead of waiting for more records",
    };

    private readonly PrintOptions _printing = new();

    public ConsumeCommand()
        : base("consume", "Print the records of a topic")
    {
        Loggers = new SkipWarnings();
        Arguments.Add(_topic);
        Options.AddAll(_from, _last, _count, _untilEnd, _partition, _group, _isolation);
        Options.AddAll([.. _printing.All, _host, DryRun.Option()]);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        ConsumeRange range = RangeOf(parsed);
        Isolation isolation = IsolationOf(parsed.GetRequiredValue(_isolation));
        ConsumerOptions options = OptionsOf(parsed, range, isolation);
        using RegistryConnection registry = RegistryOf(client, parsed.GetValue(_printing.Registry));
        QueueName found = await QueueArgument.FindTopicOrQueueAsync(client, range.Topic, parsed.GetValue(_host), token);
        range = range with { Topic = QueueArgument.TopicOf(found) };
        RecordPrinter printer = await _printing.OpenAsync(parsed, registry, range.Topic, token);
        string commits = options.GroupId is null ? "" : $", and commit the offsets of group '{options.GroupId}'";
        if (await StopsAtAsync($"read '{range.Topic}'{commits}", check => Task.WhenAll(
            check.RequireTopicAsync(range.Topic, AclOperation.Read, range.Partition ?? 0),
            options.GroupId is { } group ? check.RequireGroupAsync(group, AclOperation.Read) : Task.CompletedTask)))
        {
            return;
        }

        await using var consumer = client.CreateConsumer<byte[], byte[]>(options);
        TopicPartition[] partitions = range.Partition is { } only
            ? [new TopicPartition(range.Topic, only)]
            : [.. Enumerable.Range(0, await consumer.PartitionCountAsync(range.Topic, token))
                .Select(index => new TopicPartition(range.Topic, index))];
        if (range.Count == 0)
            return;

        Dictionary<TopicPartition, Offset> ends = range.StopsAtEnd || range.Last is not null
            ? await ReadEnds.FindAsync(client, consumer, partitions, isolation, token)
            : [];
        var gaps = await client.AdminClient.FindGapsAsync(range.Last is null ? [] : [range.Topic], token);
        await StandardOutput.WhileOpenAsync(
            open => options.GroupId is null
                ? new AssignedRead(consumer, range, ends) { Gaps = gaps }.PrintAsync(partitions, printer, open)
                : new GroupRead(consumer, range, ends).PrintAsync(printer, open),
            token);
    }

    private static Isolation IsolationOf(string level) => string.Concat(level.Split('_', '-')).ToLowerInvariant() switch
    {
        "readcommitted" or "committed" => Isolation.ReadCommitted,
        "readuncommitted" or "uncommitted" => Isolation.ReadUncommitted,
        _ => throw new UsageException($"--isolation {level}: use read_committed or read_uncommitted"),
    };

    private ConsumeRange RangeOf(ParseResult parsed)
    {
        string? from = parsed.GetValue(_from);
        long? last = parsed.GetAtLeast(_last, 0L);
        if (from is not null && last is not null)
            throw new UsageException("use either --from or --last");

        long? beforeEnd = from is ['-', .. var digits] ? PositionText.Number(digits) : null;
        StartPosition byDefault = parsed.GetValue(_group) is null ? StartPosition.Latest : StartPosition.Earliest;
        return new ConsumeRange(
            parsed.GetRequiredValue(_topic),
            parsed.GetAtLeast(_partition, 0),
            from is null || beforeEnd is not null ? byDefault : PositionText.Parse("--from", from, allowsAnyDate: true),
            last ?? beforeEnd,
            parsed.GetAtLeast(_count, 0L) ?? long.MaxValue,
            parsed.GetValue(_untilEnd) || last is not null);
    }

    private ConsumerOptions OptionsOf(ParseResult parsed, ConsumeRange range, Isolation isolation)
    {
        if (parsed.GetValue(_group) is not { } group)
            return new() { Isolation = isolation, OffsetReset = OffsetResetPolicy.Error };

        if (string.IsNullOrWhiteSpace(group))
            throw new UsageException("--group needs a group id");
        if (range.Partition is not null)
            throw new UsageException("use either --group or --partition: the group assigns the partitions");
        if (range.Last is not null || (range.Start != StartPosition.Earliest && range.Start != StartPosition.Latest))
            throw new UsageException("--group resumes at its committed offsets; move them with `broker group reset`");
        return new()
        {
            GroupId = group,
            Isolation = isolation,
            AutoStoreOffsets = false,
            OffsetReset = range.Start == StartPosition.Latest ? OffsetResetPolicy.Latest : OffsetResetPolicy.Earliest,
        };
    }
}
