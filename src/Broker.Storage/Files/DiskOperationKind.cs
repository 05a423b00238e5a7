namespace Broker.Storage;

internal enum DiskOperationKind
{
    Read,
    Write,
    Flush,

    /// <summary>Any other call, such as opening, listing, renaming or deleting a file.</summary>
    Access,

    /// <summary>Deleting a directory. Ages ten times slower, because a large log takes seconds on any disk.</summary>
    Delete,
}
