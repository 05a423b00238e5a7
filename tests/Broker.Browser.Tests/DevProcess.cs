using System.Diagnostics;
using System.Net.NetworkInformation;

namespace Broker.Browser.Tests;

/// <summary>A <c>broker dev</c> process, reached through the console address that it prints.</summary>
internal sealed class DevProcess : IDisposable
{
    private const string AddressPrefix = "Console: ";

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("broker-console-");
    private readonly TaskCompletionSource<string> _address = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;

    public DevProcess()
    {
        string executable = Environment.GetEnvironmentVariable("BROKER_EXECUTABLE")
            ?? Path.Combine(AppContext.BaseDirectory, "broker");
        string[] arguments = ["dev", "--port", $"{Port}", "--http-port", "0", "--data", _data.FullName];
        _process = Process.Start(new ProcessStartInfo(executable, arguments) { RedirectStandardOutput = true })!;
        _process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is null)
                _address.TrySetException(new InvalidOperationException("broker dev exited before it was ready."));
            else if (line.Data.StartsWith(AddressPrefix, StringComparison.Ordinal))
                _address.TrySetResult(line.Data[AddressPrefix.Length..]);
        };
        _process.BeginOutputReadLine();
    }

    public int Port { get; } = FreePorts();

    public Task<string> Address => _address.Task.WaitAsync(TimeSpan.FromMinutes(2));

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _data.Delete(recursive: true);
    }

    // Below the ephemeral range, so that no connection takes a killed broker's port. Peer ports are 100 higher.
    private static int FreePorts()
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(6000 + (Environment.ProcessId % 400 * 3), 1500)
            .First(first => used.All(each => each.Port - first is not (0 or 1 or 2 or 100 or 101 or 102)));
    }
}
