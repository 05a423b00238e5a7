using Broker.Storage;

namespace Broker.MetadataQuorum;

/// <summary>Persists a running voter's term, vote and <see cref="Promises"/>. Thread-safe; calls block.</summary>
internal sealed class PromiseStore
{
    private readonly Lock _gate = new();
    private readonly IFileSystem _files;
    private readonly string _statePath;
    private readonly string _path;
    private readonly Action<Exception> _failed;
    private volatile Promises _current;
    private StorageException? _failure;

    /// <summary>Starts from a log that has been verified and opened.</summary>
    public PromiseStore(IFileSystem files, string directory, LogBounds bounds, Action<Exception> failed)
    {
        _files = files;
        _failed = failed;
        _statePath = Path.Combine(directory, TermAndVote.FileName);
        _path = Path.Combine(directory, Promises.FileName);
        _current = new Promises(
            TermAndVote.Decode(WholeFile.Read(files, _statePath)) ?? TermAndVote.Initial,
            bounds.Last,
            bounds.Committed,
            Promises.Decode(WholeFile.Read(files, _path))?.InstalledIndex ?? 0);
        WholeFile.Overwrite(files, _path, _current.Encode());
    }

    public TermAndVote State => _current.State;

    /// <summary>Changes the term or the vote, durably.</summary>
    public TermAndVote UpdateState(Func<TermAndVote, TermAndVote> change) =>
        Update(now => now with { State = change(now.State) }, flush: true).State;

    /// <summary>Call after entries are flushed and before they are acknowledged, and before a truncation.</summary>
    public void SetLastIndex(long index) => Update(now => now with { LastIndex = index }, flush: true);

    public void SetInstalledIndex(long index) => Update(now => now with { InstalledIndex = index }, flush: true);

    /// <summary>Not flushed: a voter that restarts with a lower commit index learns it from the leader.</summary>
    public void RaiseCommitIndex(long index) =>
        Update(now => now with { CommitIndex = Math.Max(index, now.CommitIndex) }, flush: false);

    private Promises Update(Func<Promises, Promises> change, bool flush)
    {
        lock (_gate)
        {
            Promises next = change(_current);
            if (next == _current)
                return next;
            if (_failure is not null)
                throw new StorageException($"An earlier write of {_path} failed", _failure);

            try
            {
                // The state file comes first, so that a crash never leaves it below its lower bound.
                if (next.State != _current.State)
                    WholeFile.Overwrite(_files, _statePath, next.State.Encode());
                WholeFile.Overwrite(_files, _path, next.Encode(), flush);
                return _current = next;
            }
            catch (StorageException failure)
            {
                // DotNext would only log the exception, and a failed flush must never be retried.
                _failed(_failure = failure);
                throw;
            }
        }
    }
}
