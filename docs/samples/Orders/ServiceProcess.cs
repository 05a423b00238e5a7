using System.Diagnostics;

namespace Orders;

/// <summary>A service in a child process, which exits when its standard input closes.</summary>
internal sealed class ServiceProcess(string name, string servers, params string[] arguments) : IDisposable
{
    private readonly Process _process = Process.Start(
        new ProcessStartInfo(Path.Combine(AppContext.BaseDirectory, "Orders"), [.. arguments, "--child"])
        {
            RedirectStandardInput = true,
            Environment = { [$"ConnectionStrings__{ServiceDefaults.Cluster}"] = servers },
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
