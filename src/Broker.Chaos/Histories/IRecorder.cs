namespace Broker.Chaos.Histories;

/// <summary>Takes down what happens, from any thread, in one order for all.</summary>
internal interface IRecorder
{
    /// <summary>Gives the operation its index and time, and keeps it.</summary>
    Operation Record(
        int process, OperationType type, string function, OperationValue value, string? error = null,
        bool isCorrupt = false);
}
