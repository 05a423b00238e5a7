using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Broker.Cli.Commands.Queues;
using Broker.Cli.Input;
using Broker.Cli.Output;
using Broker.Client;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Protocol.Compression;

namespace Broker.Cli.Commands.Records;

/// <summary><c>broker produce</c>: writes records from standard input or files.</summary>
internal sealed class ProduceCommand : ClientCommand
{
    private readonly Argument<string> _topic = QueueArgument.TopicOrName();
    private readonly Option<string?> _host = QueueArgument.VirtualHost();
    private readonly Option<OutputFormat> _format = CommonOptions.Format();
    private readonly Option<string?> _separator = new("--key-separator", "-k")
    {
        Description = @"Text between key and value, \t for a tab; default: no keys",
    };

    private readonly Option<int?> _partition = new("--partition")
    {
        Description = "Target partition; default: by key, or spread evenly",
    };

    private readonly Option<Acks> _acks = new("--acks")
    {
        Description = "Acknowledgement to wait for",
        DefaultValueFactory = _ => Acks.All,
    };

    private readonly Option<CompressionType> _compression = new("--compression") { Description = "Default: none" };
    private readonly Option<string[]> _headers = new("--header")
    {
        Description = "name=value, for every record; may be repeated",
    };

    private readonly Option<string[]> _files = new("--file", "-f")
    {
        Description = "Read this file instead of standard input; may be repeated",
    };

    private readonly Option<InputFormat?> _input = new("--input", "--input-format")
    {
        Description = "lines (default): a record per line; raw: the same, keeping CR and byte order marks; "
            + "json: the output of consume --format json, site rescue or the HTTP API; whole: a record per file",
    };

    private readonly Option<bool> _tombstones = new("--tombstones", "-Z")
    {
        Description = "Write empty values as null, which deletes their keys from a compacted topic",
    };

    private readonly Option<string?> _nullMarker = new("--null-marker")
    {
        Description = "Write a key or value that equals this text as null",
    };

    private readonly Option<bool> _repartition = new("--repartition")
    {
        Description = "Ignore the partitions named in JSON input",
    };

    private readonly JobOptions _job = new();
    private readonly SchemaOptions _keySchema = new("key");
    private readonly SchemaOptions _valueSchema = new("value", "--encode");
    private readonly Option<string?> _registry = RegistryConnection.Option();

    public ProduceCommand()
        : base("produce", "Write records from standard input or files, and wait until all are acknowledged")
    {
        Arguments.Add(_topic);
        _format.Description = "The output format; json prints each record's offset. For the input, see --input";
        Option[] options =
        [
            _files, _input, _separator, _tombstones, _nullMarker, _headers, _partition, _repartition, _acks,
            _compression, _format, .. _job.Options, .. _valueSchema.Options, .. _keySchema.Options, _registry, _host,
            LossConsent.AcceptOption(), DryRun.Option(),
        ];
        Options.AddAll(options);
    }

    protected override async Task RunAsync(BrokerClient client, ParseResult parsed, CancellationToken token)
    {
        using RegistryConnection registry = RegistryOf(client, parsed.GetValue(_registry));
        (InputSchema? key, InputSchema? value) = (_keySchema.Read(parsed), _valueSchema.Read(parsed));
        ProducerRecord template = TemplateOf(parsed, key);
        OutputFormat format = parsed.GetValue(_format);

        // Reports an unreachable cluster now, not after the first line and the delivery timeout.
        await client.Admin.DescribeClusterAsync(token);
        string topic = QueueArgument.TopicOf(await QueueArgument.FindTopicOrQueueAsync(
            client, parsed.GetRequiredValue(_topic), parsed.GetValue(_host), token));
        RecordConverter converter = new(registry, topic);
        RecordInput input = InputOf(parsed, new(template with { Topic = topic }, key, value), converter, client);
        if (parsed.GetValue(_input) != InputFormat.Json)
        {
            if (key is not null)
                await converter.Keys.ResolveAsync(key.Choice, token);
            if (value is not null)
                await converter.Values.ResolveAsync(value.Choice, token);
        }

        if (parsed.IsDryRun())
        {
            (long count, int partition) = await ReadAllAsync(input, token);
            await StopsAtAsync($"write {CountText.Of(count, "record")} to '{topic}'", async check =>
            {
                if (await check.FindTopicAsync(topic) is not null)
                    await check.RequireTopicAsync(topic, AclOperation.Write, partition);
                else
                    check.Warn("the topic does not exist; create it, unless the cluster creates topics automatically");
            });
            return;
        }

        await using Producer producer = client.CreateProducer(new ProducerOptions
        {
            Acks = parsed.GetValue(_acks),
            Idempotent = parsed.GetValue(_acks) == Acks.All,
            Compression = parsed.GetValue(_compression),
            // Records that are copied from another topic or cluster keep all of their headers.
            KeepOutboxId = true,
            // The run has already waited for the records in flight.
            CloseTimeout = TimeSpan.Zero,
        });
        ProduceRun run = new(producer, input, position => Report(position, format));
        try
        {
            await run.RunAsync(token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            if (run.Error is { } error)
                await Console.Error.WriteLineAsync($"broker: {error}");
            string later = run.IsComplete ? "" : " Later records may have been written too.";
            await Console.Error.WriteLineAsync(
                $"Interrupted: {CountText.Of(run.Acknowledged, "record")} acknowledged.{later}");
            throw;
        }

        await Console.Error.WriteLineAsync($"{CountText.Of(run.Acknowledged, "record")} acknowledged");
    }

    /// <summary>Validates the input. Returns its number of records, and the highest partition that they name.</summary>
    private static async Task<(long Count, int Partition)> ReadAllAsync(RecordInput input, CancellationToken token)
    {
        (long count, int partition) = (0, 0);
        try
        {
            await foreach (ProducerRecord record in input.ReadAsync(token))
                (count, partition) = (count + 1, Math.Max(partition, record.Partition ?? 0));
            return (count, partition);
        }
        catch (FormatException e)
        {
            throw new UsageException($"{input.Position}: {e.Message}");
        }
    }

    private ProducerRecord TemplateOf(ParseResult parsed, InputSchema? key)
    {
        string[] files = parsed.GetValue(_files) ?? [];
        if (Array.Find(files, file => file != RecordInput.StandardInput && !File.Exists(file)) is { } missing)
            throw new UsageException($"--file {missing}: {(Path.Exists(missing) ? "not a file" : "no such file")}");
        if (parsed.GetValue(_input) == InputFormat.Json && parsed.GetValue(_separator) is not null)
            throw new UsageException("--key-separator does not apply to --input json; use the field \"key\"");
        if (key is not null && parsed.GetValue(_input) != InputFormat.Json && parsed.GetValue(_separator) is null)
            throw new UsageException("a key's schema needs keys: pass --key-separator, or --input json");

        ProducerRecord template = new()
        {
            Topic = parsed.GetRequiredValue(_topic),
            Partition = parsed.GetAtLeast(_partition, 0),
            Headers =
            [
                .. (parsed.GetValue(_headers) ?? []).SelectMany(header => CommonOptions.Pairs([header], "--header"))
                    .Select(pair => KeyValuePair.Create(pair.Key, (byte[]?)Encoding.UTF8.GetBytes(pair.Value!))),
            ],
        };
        return _job.Apply(parsed, template);
    }

    private RecordInput InputOf(
        ParseResult parsed, InputRecord template, RecordConverter converter, BrokerClient client) =>
        new(parsed.GetValue(_files) ?? [], parsed.GetValue(_input), template, converter)
        {
            KeySeparator = KeySeparator.Parse(parsed.GetValue(_separator)),
            NullMarker = parsed.GetValue(_nullMarker) is { } marker ? Encoding.UTF8.GetBytes(marker) : null,
            EmptyValueIsNull = parsed.GetValue(_tombstones),
            Repartition = parsed.GetValue(_repartition),
            Retention = LossConsent.Of(parsed).Accepts(template.Record.Topic)
                ? null
                : new(client, template.Record.Topic),
        };

    private static void Report(RecordPosition position, OutputFormat format) => format.Print(new(null)
    {
        WriteJson = () => Json.Line(new JsonObject
        {
            ["topic"] = position.Partition.Topic,
            ["partition"] = position.Partition.Partition,
            ["offset"] = position.Offset.Value,
        }),
    });
}
