namespace Broker.Storage;

/// <summary>A reference-counted use of an open file. <see cref="OpenFiles"/> manages the count.</summary>
internal sealed class FileLease : IDisposable
{
    private readonly OpenFiles _owner;
    private int _holders;

    public FileLease(OpenFiles owner, string path, IFile file)
    {
        _owner = owner;
        Path = path;
        File = file;
        Place = new LinkedListNode<FileLease>(this);
    }

    public string Path { get; }

    public IFile File { get; }

    public LinkedListNode<FileLease> Place { get; }

    public int Holders => Volatile.Read(ref _holders);

    /// <summary>While the file is unused: the number of sweeps that had run when it was released.</summary>
    public long IdleSince { get; set; }

    public bool IsForgotten { get; set; }

    /// <summary>Returns the new count. Only under the owner's lock.</summary>
    public int AddHolders(int change) => Interlocked.Add(ref _holders, change);

    /// <summary>Changes the count without a lock, provided that the file is held both before and after.</summary>
    public bool TryAddHolders(int change)
    {
        for (int holders = Holders; holders > 0 && holders + change > 0; holders = Holders)
        {
            if (Interlocked.CompareExchange(ref _holders, holders + change, holders) == holders)
                return true;
        }

        return false;
    }

    public void Dispose() => _owner.GiveBack(this);
}
