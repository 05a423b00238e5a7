using System.Diagnostics;

namespace Orders;

/// <summary>A <see cref="PaymentWorker"/> in a child process, which exits when its standard input closes.</summary>
internal sealed class WorkerProcess(string name, string servers, double rate) : IDisposable
{
    private readonly Process _process = Process.Start(
        new ProcessStartInfo(
            Path.Combine(AppContext.BaseDirectory, "Orders"), ["worker", servers, name, "--rate", $"{rate}"])
        {
            RedirectStandardInput = true,
        })!;

    public string Name { get; } = name;

    public bool IsKilled { get; private set; }

    public void ThrowIfFailed()
    {
        if (!IsKilled && _process.HasExited)
            throw new InvalidOperationException($"{Name} exited with code {_process.ExitCode}");
    }

    public void Kill()
    {
        IsKilled = true;
        _process.Kill();
        _process.WaitForExit();
    }

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }
}
