namespace Broker.Storage.Inspection;

/// <summary>A finding of an offline inspection.</summary>
/// <param name="IsError">
/// False for a harmless finding, such as the torn tail of a write that was never acknowledged.
/// </param>
/// <param name="Index">The affected entry, or 0.</param>
internal sealed record LogProblem(bool IsError, string File, long Position, long Index, string What)
{
    public override string ToString() =>
        $"{(IsError ? "error" : "note")}: {What} (entry {Index}, {File}, position {Position})";
}
