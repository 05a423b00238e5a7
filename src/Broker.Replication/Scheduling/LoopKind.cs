namespace Broker.Replication;

/// <summary>Where a loop's rounds run.</summary>
internal enum LoopKind
{
    /// <summary>The signalling thread or the thread pool: rounds compute and never block.</summary>
    Pool,

    /// <summary>A thread of its own: rounds may block on files.</summary>
    Disk,
}
