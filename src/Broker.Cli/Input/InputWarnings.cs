namespace Broker.Cli.Input;

/// <summary>Finds input that is valid, but is probably not stored as the user intends.</summary>
/// <param name="format">Null if the user has not chosen one.</param>
/// <param name="topic">The destination.</param>
internal sealed class InputWarnings(InputFormat? format, string topic)
{
    private string? _firstSource;
    private bool _hasSeveralSources;

    /// <summary>Checks the first line of a file.</summary>
    public string? OfFirstLine(ReadOnlyMemory<byte> line) => format switch
    {
        null when line.Span.Contains((byte)0) =>
            "the line has NUL bytes, which are stored as they are. Save UTF-16 text as UTF-8, or pass --input raw for "
                + "binary data",
        null or InputFormat.Lines when line.Span.Contains((byte)'\r') =>
            "a carriage return alone does not end a record; if it should, save the input with LF or CR LF line endings",
        _ => null,
    };

    /// <summary>Warns once, at the first record that names a second topic.</summary>
    public string? Of(InputRecord record)
    {
        _firstSource ??= record.SourceTopic;
        if (_hasSeveralSources || record.SourceTopic is null || record.SourceTopic == _firstSource)
            return null;
        _hasSeveralSources = true;
        return $"the records are from several topics, such as '{_firstSource}' and '{record.SourceTopic}', and all are "
            + $"being written to '{topic}'. To keep them apart, export and produce each topic separately";
    }
}
