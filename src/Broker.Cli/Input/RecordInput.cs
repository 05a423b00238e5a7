using System.Runtime.CompilerServices;
using System.Text;
using Broker.Client;
using Broker.Protocol.Input;

namespace Broker.Cli.Input;

/// <summary>A place in the input, for error messages.</summary>
internal readonly record struct InputPosition(string Source, long Line)
{
    public override string ToString() => $"{Source}, line {Line}";
}

/// <summary>Turns files or standard input into records that are otherwise like <paramref name="template"/>.</summary>
/// <param name="format">Null for the default, which is lines.</param>
internal sealed class RecordInput(
    IReadOnlyList<string> files, InputFormat? format, InputRecord template, RecordConverter converter)
{
    public const string StandardInput = "-";

    /// <summary>
    /// Ctrl-C also kills the process that writes to a pipe, and the end of its output can arrive before the signal.
    /// This much waiting keeps a truncated record from being sent.
    /// </summary>
    private static readonly TimeSpan SignalDelay = TimeSpan.FromMilliseconds(200);

    private readonly InputWarnings _warnings = new(format, template.Record.Topic);

    /// <summary>Divides a line into key and value; empty: the line is the value.</summary>
    public byte[] KeySeparator { get; init; } = [];

    /// <summary>A key or value with exactly these bytes is null.</summary>
    public byte[]? NullMarker { get; init; }

    public bool EmptyValueIsNull { get; init; }

    /// <summary>Whether to ignore the partitions named in JSON input.</summary>
    public bool Repartition { get; init; }

    /// <summary>Null to write records of any age.</summary>
    public RetentionCheck? Retention { get; init; }

    /// <summary>The line that is being read, or whose record was just returned.</summary>
    public InputPosition Position { get; private set; }

    /// <exception cref="FormatException">The line at <see cref="Position"/> is invalid.</exception>
    /// <exception cref="InputException">The input is too large, or invalid in the encoding of its mark.</exception>
    public async IAsyncEnumerable<ProducerRecord> ReadAsync([EnumeratorCancellation] CancellationToken token)
    {
        foreach (string file in files.DefaultIfEmpty(StandardInput))
        {
            Position = new InputPosition(file == StandardInput ? "standard input" : file, 1);
            await using Stream input = file == StandardInput ? Console.OpenStandardInput() : File.OpenRead(file);
            TimeSpan delay = input.CanSeek ? TimeSpan.Zero : SignalDelay;
            if (format == InputFormat.Whole)
            {
                byte[] whole = await Task.Run(() => ReadWhole(input), token).WaitAsync(token);
                await Task.Delay(delay, token);
                yield return await FinishAsync(Split(whole), token);
                continue;
            }

            LineReader lines = new(Position.Source, raw: format == InputFormat.Raw) { LastLineDelay = delay };
            await foreach (ReadOnlyMemory<byte> line in lines.ReadAsync(input, token))
            {
                if (Position.Line == 1)
                    Warn(_warnings.OfFirstLine(line));
                foreach (InputRecord record in Parse(line))
                {
                    Warn(_warnings.Of(record));
                    yield return await FinishAsync(record, token);
                }

                Position = Position with { Line = Position.Line + 1 };
            }
        }
    }

    // Also the end-of-file mark of DOS tools, and the byte order mark of a concatenated file.
    private static bool IsBlank(ReadOnlySpan<byte> line)
    {
        while (!line.IsEmpty)
        {
            Rune.DecodeFromUtf8(line, out Rune first, out int length);
            if (!Rune.IsWhiteSpace(first) && first.Value is not (0x1A or 0xFEFF))
                return false;
            line = line[length..];
        }

        return true;
    }

    private void Warn(string? warning)
    {
        if (warning is not null)
            Console.Error.WriteLine($"warning: {Position}: {warning}");
    }

    private InputRecord[] Parse(ReadOnlyMemory<byte> line)
    {
        if (format is null && JsonRecord.IsExport(line))
        {
            throw new FormatException(
                "this is an exported record in JSON form. To store its key, value and headers, pass --input json. "
                + "To store the line itself as a value, pass --input lines");
        }

        bool needsJson = format == InputFormat.Json
            || (template.Value is not null && !EmptyValueIsNull && NullMarker is not []);

        // A blank line is skipped wherever it cannot be a record. Without keys, it is an empty value.
        bool lacksKey = KeySeparator.Length > 0 && line.Span.IndexOf(KeySeparator) < 0;
        return (needsJson || lacksKey) && IsBlank(line.Span) ? []
            : format == InputFormat.Json ? JsonRecord.Parse(line, template)
            : [Split(line)];
    }

    /// <summary>A value that a schema encodes is JSON, and so is text. Any other value keeps its bytes.</summary>
    private byte[] ReadWhole(Stream input)
    {
        byte[] bytes = SmallFile.Read(input, LineReader.DefaultMaxBytes) ?? throw new InputException(
            $"{Position.Source} exceeds {LineReader.DefaultMaxBytes >> 20} MiB; split it into smaller records");
        return template.Value is not null && LineReader.IsMarked(bytes)
            ? Encoding.UTF8.GetBytes(InputText.Decode(bytes, Position.Source))
            : bytes;
    }

    private async ValueTask<ProducerRecord> FinishAsync(InputRecord input, CancellationToken token)
    {
        ProducerRecord record = input.Record;
        bool isTombstone = IsNullMarker(record.Value) || (EmptyValueIsNull && record.Value is { IsEmpty: true });
        record = record with
        {
            Key = IsNullMarker(record.Key) ? null : record.Key,
            Value = isTombstone ? null : record.Value,
            Partition = Repartition ? template.Record.Partition : record.Partition,
        };
        if (record.Timestamp is { } time && Retention is not null)
            await Retention.RequireKeptAsync(time, token);
        return await converter.EncodeAsync(input with { Record = record }, token);
    }

    private InputRecord Split(ReadOnlyMemory<byte> line)
    {
        if (KeySeparator.Length == 0)
            return template with { Record = template.Record with { Value = line } };

        int cut = line.Span.IndexOf(KeySeparator);
        ProducerRecord record = cut >= 0
            ? template.Record with { Key = line[..cut], Value = line[(cut + KeySeparator.Length)..] }
            : throw new FormatException("the line has no key separator; fix the line, or check --key-separator");
        return template with { Record = record };
    }

    private bool IsNullMarker(ReadOnlyMemory<byte>? bytes) =>
        NullMarker is not null && bytes is { } value && value.Span.SequenceEqual(NullMarker);
}
