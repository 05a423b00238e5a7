using System.Diagnostics;
using Broker.Interop.Tests.Clients;
using Xunit;

namespace Broker.Interop.Tests.Rabbit;

/// <summary>A running worker of python/rabbit_celery.py.</summary>
internal sealed class CeleryApplication : IDisposable
{
    private readonly string _log = Path.GetTempFileName();
    private readonly string[] _command;
    private readonly Process _worker;

    public CeleryApplication(IEnumerable<string> urls, string ledger = "")
    {
        Require();

        // xunit sets NO_COLOR to a value that Celery refuses.
        _command =
        [
            "-u", "NO_COLOR", $"BROKER_URL={string.Join(';', urls)}", $"LEDGER={ledger}",
            StockClients.Python, Path.Combine(Tree.Suite, "python", "rabbit_celery.py"),
        ];
        _worker = Process.Start("sh", ["-c", """exec env "$@" worker >"$0" 2>&1""", _log, .. _command]);
    }

    public static void Require() => Requires.Success("python3-celery", StockClients.Python, "-c", "import celery");

    public Task RunClientAsync(string argument, TimeSpan limit) =>
        ChildProcess.RunAsync("env", [.. _command, argument], "", limit);

    public void Dispose()
    {
        _worker.Kill(entireProcessTree: true);
        _worker.WaitForExit();
        _worker.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine(File.ReadAllText(_log));
        File.Delete(_log);
    }
}
