using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>
/// Checks that a voter's files still hold everything it promised, before DotNext opens them. DotNext reads an empty
/// checkpoint as an empty log and a short state file as term 0. Without <see cref="Promises"/>, the files are only
/// checked against each other.
/// </summary>
internal sealed class LogVerifier(IFileSystem files, string directory)
{
    // Pre-votes keep terms from growing without elections, so a larger jump is a flipped bit.
    private const long MaxTermJump = 1 << 20;

    /// <summary>Verifies the files, and lowers the stored commit index to one that a checksum covers.</summary>
    /// <exception cref="MetadataLogDamagedException">A file is missing or corrupt.</exception>
    public void Run()
    {
        Promises? promised = Promises.Decode(Read(Promises.FileName));
        SnapshotEntry? snapshot = new SnapshotStore(files, directory).LoadNewest();
        var entries = new StoredEntries(files, directory);
        (long last, long lastTerm) = (snapshot?.Index ?? 0, snapshot?.Term ?? 0);
        if (last < promised?.InstalledIndex)
            throw Corrupt("", $"the snapshot at index {promised.InstalledIndex} is missing");

        bool isUnused = snapshot is null && entries.Read(1) is null;
        LogBounds bounds = ReadBounds(mayBeEmpty: isUnused || promised is not null);
        while (last < bounds.Last)
            lastTerm = entries.Read(++last)?.Term ?? throw Corrupt("", $"entry {last} is missing or unreadable");

        VerifyState(promised?.State, lastTerm, mayBeEmpty: isUnused);
        if (promised is null)
            return;

        // Entries of a later term were appended by an older broker version, which may also have truncated the log.
        if (last < promised.LastIndex && lastTerm <= promised.State.Term)
            throw Corrupt(LogBounds.FileName, $"the log ends at {last}, but {promised.LastIndex} was acknowledged");

        if (bounds.Committed > promised.CommitIndex)
        {
            LogBounds lowered = bounds with { Committed = promised.CommitIndex };
            WholeFile.Overwrite(files, Path.Combine(directory, LogBounds.FileName), lowered.Encode());
        }
    }

    private LogBounds ReadBounds(bool mayBeEmpty)
    {
        byte[]? bytes = Read(LogBounds.FileName);
        if (bytes is [] && mayBeEmpty)
            return default;

        return LogBounds.Decode(bytes) is { Committed: >= 0 } bounds && bounds.Committed <= bounds.Last
            ? bounds
            : throw Unreadable(LogBounds.FileName, bytes);
    }

    private void VerifyState(TermAndVote? promised, long lastTerm, bool mayBeEmpty)
    {
        byte[]? bytes = Read(TermAndVote.FileName);
        TermAndVote state = bytes is [] && mayBeEmpty
            ? TermAndVote.Initial
            : TermAndVote.Decode(bytes) ?? throw Unreadable(TermAndVote.FileName, bytes);
        long reached = Math.Max(lastTerm, promised?.Term ?? 0);
        if (state.Term < reached || state.Term - reached > MaxTermJump)
            throw Corrupt(TermAndVote.FileName, $"it has term {state.Term}, but the voter was in term {reached}");
        if (promised is { Vote: not null } && state.Term == promised.Term && state != promised)
            throw Corrupt(TermAndVote.FileName, $"it lacks the vote cast in term {state.Term}");
    }

    private byte[]? Read(string name) => WholeFile.Read(files, Path.Combine(directory, name));

    private MetadataLogDamagedException Unreadable(string name, byte[]? bytes) =>
        Corrupt(name, bytes is null ? "it is missing" : bytes is [] ? "it is empty" : "it is malformed");

    private MetadataLogDamagedException Corrupt(string name, string reason) =>
        new($"{Path.Combine(directory, name)} is corrupt: {reason}");
}
