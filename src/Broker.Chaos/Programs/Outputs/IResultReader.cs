namespace Broker.Chaos.Programs.Outputs;

/// <summary>Enters the results of a program in a <see cref="RecordLedger"/>.</summary>
internal interface IResultReader
{
    /// <summary>Reads until the token is cancelled.</summary>
    Task RunAsync(CancellationToken until);

    /// <summary>Reads the rest, after <see cref="RunAsync"/> has ended and the program has stopped.</summary>
    Task FinishAsync(CancellationToken token);
}
