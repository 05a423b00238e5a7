namespace Broker.Tiering.Stores;

internal enum StoreOperation
{
    Put,
    Get,
    Head,
    List,
    Delete,
}

/// <summary>Operations that share a concurrency limit.</summary>
internal enum StoreLane
{
    Writes,
    Reads,
    Lookups,
}

internal static class StoreOperations
{
    /// <summary>Its name in metrics and messages.</summary>
    public static string Name(this StoreOperation operation) => operation.ToString().ToLowerInvariant();

    public static StoreLane Lane(this StoreOperation operation) => operation switch
    {
        StoreOperation.Put or StoreOperation.Delete => StoreLane.Writes,
        StoreOperation.Get => StoreLane.Reads,
        _ => StoreLane.Lookups,
    };
}
