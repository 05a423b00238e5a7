using Broker.Model;

namespace Broker.Raft;

/// <summary>
/// The change that an AppendEntries request makes to the follower's log (§3.5). The owner must apply it before the next
/// input: truncate first, then append <see cref="AppendFrom"/> to <see cref="AppendTo"/>, inclusive, from the message
/// just received.
/// </summary>
/// <param name="TruncateFrom">The first conflicting entry, which is removed with all later ones; or null.</param>
internal readonly record struct LogChange(LogIndex? TruncateFrom, LogIndex AppendFrom, LogIndex AppendTo)
{
    public static readonly LogChange None = new(null, new LogIndex(1), LogIndex.Zero);

    public bool Appends => AppendFrom <= AppendTo;
}
