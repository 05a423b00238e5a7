using System.Runtime.CompilerServices;
using Broker.Client;

namespace Broker.Cli.Input;

/// <summary>A place in the input, for error messages.</summary>
internal readonly record struct InputPosition(string Source, long Line)
{
    public override string ToString() => $"{Source}, line {Line}";
}

/// <summary>Turns files or standard input into records that are otherwise like <paramref name="template"/>.</summary>
internal sealed class RecordInput(IReadOnlyList<string> files, InputFormat format, ProducerRecord template)
{
    public const string StandardInput = "-";

    /// <summary>Divides a line into key and value; empty: the line is the value.</summary>
    public byte[] KeySeparator { get; init; } = [];

    /// <summary>A key or value with exactly these bytes is null.</summary>
    public byte[]? NullMarker { get; init; }

    public bool EmptyValueIsNull { get; init; }

    /// <summary>Whether to ignore the partitions named in JSON input.</summary>
    public bool Repartition { get; init; }

    /// <summary>The line that is being read, or whose record was just returned.</summary>
    public InputPosition Position { get; private set; }

    /// <exception cref="FormatException">The line at <see cref="Position"/> is invalid.</exception>
    public async IAsyncEnumerable<ProducerRecord> ReadAsync([EnumeratorCancellation] CancellationToken token)
    {
        foreach (string file in files.DefaultIfEmpty(StandardInput))
        {
            Position = new InputPosition(file == StandardInput ? "standard input" : file, 1);
            await using Stream input = file == StandardInput ? Console.OpenStandardInput() : File.OpenRead(file);
            if (format == InputFormat.Whole)
            {
                using var whole = new MemoryStream();
                await input.CopyToAsync(whole, token).WaitAsync(token);
                yield return Parse(whole.GetBuffer().AsMemory(0, (int)whole.Length));
                continue;
            }

            await foreach (ReadOnlyMemory<byte> line in LineReader.ReadAsync(input, format == InputFormat.Raw, token))
            {
                if (format != InputFormat.Json || line.Span.ContainsAnyExcept(" \t\r"u8))
                    yield return Parse(line);
                Position = Position with { Line = Position.Line + 1 };
            }
        }
    }

    private ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        ProducerRecord record = format == InputFormat.Json ? JsonRecord.Parse(line, template) : Split(line);
        bool isTombstone = IsNullMarker(record.Value) || (EmptyValueIsNull && record.Value is { IsEmpty: true });
        return record with
        {
            Key = IsNullMarker(record.Key) ? null : record.Key,
            Value = isTombstone ? null : record.Value,
            Partition = Repartition ? template.Partition : record.Partition,
        };
    }

    private ProducerRecord Split(ReadOnlyMemory<byte> line)
    {
        if (KeySeparator.Length == 0)
            return template with { Value = line };

        int cut = line.Span.IndexOf(KeySeparator);
        return cut >= 0
            ? template with { Key = line[..cut], Value = line[(cut + KeySeparator.Length)..] }
            : throw new FormatException("the line has no key separator; fix the line, or check --key-separator");
    }

    private bool IsNullMarker(ReadOnlyMemory<byte>? bytes) =>
        NullMarker is not null && bytes is { } value && value.Span.SequenceEqual(NullMarker);
}
