namespace Broker.Chaos.Programs.Inputs;

/// <summary>Provides the input records of a program, and enters them in a <see cref="RecordLedger"/>.</summary>
internal interface IRecordSource
{
    /// <summary>Provides records until the token is cancelled.</summary>
    Task RunAsync(CancellationToken until);

    /// <summary>Provides some records for each partition. Not called during <see cref="RunAsync"/>.</summary>
    Task SendToAllAsync(bool isWarmUp, int each, CancellationToken token);
}
