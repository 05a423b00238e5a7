namespace Broker.Schemas;

/// <summary>A schema is invalid or exceeds a limit. The message has the position, the cause and the remedy.</summary>
internal sealed class SchemaException(string message, int line = 0, int column = 0) : Exception(message)
{
    /// <summary>The line of the error, from 1, or 0 if it has no position.</summary>
    public int Line { get; } = line;

    /// <summary>The column of the error, from 1, or 0 if it has no position.</summary>
    public int Column { get; } = column;
}
