using Broker.Model;

namespace Broker.Storage;

/// <summary>A loss of flushed entries. The replica is quarantined until a leader has re-replicated them.</summary>
/// <param name="At">The first entry that is lost.</param>
/// <param name="File">The affected file or directory.</param>
/// <param name="Position">The byte position in that file.</param>
internal sealed record LogDamage(LogIndex At, string File, long Position, string Reason)
{
    public override string ToString() => $"entry {At} is lost: {Reason} ({File}, position {Position})";
}
