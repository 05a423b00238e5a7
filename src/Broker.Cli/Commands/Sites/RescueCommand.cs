using System.CommandLine;
using System.Text;
using Broker.Cli.Commands.Records;
using Broker.Client;
using Broker.Model;
using Broker.Protocol.Records;
using Broker.Storage;
using Broker.Tiering.Sites;

namespace Broker.Cli.Commands.Sites;

/// <summary>
/// <c>broker site rescue [DIR...]</c>: prints the records that a move lost, as <c>consume --format json</c> does.
/// Exits with 1 if some may be missing.
/// </summary>
internal sealed class RescueCommand : SiteCommand
{
    private static readonly long MaxTimestamp = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    private readonly Argument<string[]> _directories = new("directories")
    {
        Description = "The retired brokers' data directories, or copies of them; default: data.dir",
        Arity = ArgumentArity.ZeroOrMore,
    };

    private readonly Option<string?> _topic = new("--topic") { Description = "Only this topic or queue" };

    private readonly Option<ConsumeFormat> _format = new("--format")
    {
        Description = "How to print each record; keyvalue puts a tab between key and value",
        DefaultValueFactory = _ => ConsumeFormat.Json,
    };

    public RescueCommand()
        : base("rescue", "Print the records that only the retired site's disks have, as JSON lines")
    {
        Arguments.Add(_directories);
        Options.AddAll(_topic, _format);
    }

    protected override async Task<int> RunAsync(ParseResult parsed, Context context, CancellationToken token)
    {
        string[] roots = parsed.GetValue(_directories) is [_, ..] given ? given : [context.Options.DataDirectory];
        using var files = new PosixFileSystem();
        LostRecords lost = await LostRecords.OpenAsync(files, context.Store, roots, token);
        var printer = new RecordPrinter(parsed.GetValue(_format), @"\t", null, token);
        using var reader = new RecordBatchReader();
        SortedDictionary<string, long> counts = new(StringComparer.Ordinal);
        foreach ((TopicPartition partition, ReadOnlyMemory<byte> batch) in lost.Read(parsed.GetValue(_topic)))
        {
            token.ThrowIfCancellationRequested();
            for (reader.Open(batch); TryRead(reader, partition) is { } record;)
            {
                await printer.PrintAsync(record);
                counts[partition.Topic] = counts.GetValueOrDefault(partition.Topic) + 1;
            }
        }

        List<string> lines = [.. counts.Select(each => $"{each.Key}: {each.Value} record(s)")];
        lines.Add($"{counts.Values.Sum()} record(s) are not in the backup point of {Text(lost.Since)}.");
        lines.AddRange(lost.Warnings.Select(warning => $"broker: {warning}"));
        if (!lost.HasMajorities)
        {
            lines.Add("broker: records may be missing, because the directories lack a majority of some partitions' "
                + "replicas. Name those of the other brokers too.");
        }

        lines.ForEach(Console.Error.WriteLine);
        return lost is { Warnings.Count: 0, HasMajorities: true } ? 0 : 1;
    }

    private static ConsumedRecord<byte[], byte[]>? TryRead(RecordBatchReader reader, TopicPartition partition)
    {
        if (!reader.TryRead(out RecordView view))
            return null;
        List<KeyValuePair<string, byte[]?>> headers = [];
        foreach (RecordHeaderView each in view.Headers)
            headers.Add(new(Encoding.UTF8.GetString(each.Key), each.HasValue ? each.Value.ToArray() : null));
        RecordBatchHeader batch = reader.Header;
        long time = batch.Attributes.IsLogAppendTime ? batch.MaxTimestamp : batch.BaseTimestamp + view.TimestampDelta;
        return new()
        {
            Partition = partition,
            Offset = batch.BaseOffset + view.OffsetDelta,
            Timestamp = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(time, -1, MaxTimestamp)),
            Key = view.HasKey ? view.Key.ToArray() : null!,
            Value = view.HasValue ? view.Value.ToArray() : null!,
            Headers = headers,
        };
    }
}
