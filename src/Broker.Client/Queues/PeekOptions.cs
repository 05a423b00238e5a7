namespace Broker.Client.Queues;

/// <summary>Selects one page of a queue's unfinished jobs. Immutable.</summary>
internal sealed record PeekOptions
{
    /// <summary>The maximum number of jobs, from 1 to 1,000. Default 10.</summary>
    public int MaxRecords { get; init; } = 10;

    /// <summary>The previous page's <c>Next</c>. Null starts at the oldest job of the first partition.</summary>
    public string? After { get; init; }

    /// <summary>Needed only for a share group that reads several topics.</summary>
    public string? Topic { get; init; }
}
