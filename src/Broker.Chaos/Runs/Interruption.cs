using System.Runtime.InteropServices;

namespace Broker.Chaos.Runs;

/// <summary>Keeps termination signals from ending the process, so that faults are healed and topics deleted.</summary>
internal sealed class Interruption : IDisposable
{
    public const int ExitCode = 130;

    private readonly CancellationTokenSource _stop = new();
    private readonly CancellationTokenSource _abort = new();
    private readonly PosixSignalRegistration[] _registrations;

    public Interruption()
    {
        PosixSignal[] signals = [PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP, PosixSignal.SIGQUIT];
        _registrations = Array.ConvertAll(signals, signal => PosixSignalRegistration.Create(signal, Handle));
    }

    /// <summary>Cancelled by any of the signals.</summary>
    public CancellationToken Stop => _stop.Token;

    /// <summary>Cancelled by a second Ctrl-C or by another signal: no time is left to reach a verdict.</summary>
    public CancellationToken Abort => _abort.Token;

    // The token sources are not disposed, because a handler may still be running.
    public void Dispose() => Array.ForEach(_registrations, registration => registration.Dispose());

    private void Handle(PosixSignalContext context)
    {
        context.Cancel = true;
        if (context.Signal != PosixSignal.SIGINT || _stop.IsCancellationRequested)
            _ = _abort.CancelAsync();
        _ = _stop.CancelAsync();
    }
}
