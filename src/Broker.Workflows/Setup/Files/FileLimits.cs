namespace Broker.Workflows.Setup.Files;

/// <summary>Bounds the memory and CPU time that a setup file can take.</summary>
/// <param name="ExpandedSize">Characters and values together, with every alias of YAML expanded.</param>
/// <param name="Resources">One entry can declare many ACLs.</param>
/// <param name="AllowsImport">RabbitMQ's definitions have regular expressions, which can take very long.</param>
internal sealed record FileLimits(int ExpandedSize, int Resources, bool AllowsImport)
{
    public static readonly FileLimits InBroker = new(2 << 20, 20_000, AllowsImport: false);

    public static FileLimits InCli =>
        new(SetupFile.MaxBytes, int.MaxValue, AllowsImport: true) { Heap = HeapCheck.OfProcess() };

    /// <summary>Null in a broker, which reserves the memory from a budget.</summary>
    public HeapCheck? Heap { get; init; }
}
