using System.Globalization;
using System.Text;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>The state of <c>broker.service</c>, as systemd reports it.</summary>
/// <param name="ProcessId">0 if it has no process.</param>
/// <param name="IsQueued">A start or stop is in progress.</param>
/// <param name="Restarts">How often systemd has restarted it after a failure.</param>
internal sealed record UnitState(int ProcessId, bool IsQueued, bool IsEnabled, int Restarts)
{
    /// <summary>Has the id of a process that lacks installed changes. A reboot deletes the file.</summary>
    private const string OutdatedFile = "/run/broker-outdated.pid";

    public static bool HasSystemd => Directory.Exists("/run/systemd/system");

    /// <summary>Its process exists, whether or not it is ready.</summary>
    public bool IsRunning => ProcessId > 0;

    /// <summary>Whether <see cref="MarkOutdated"/> was called for the running process.</summary>
    public bool IsOutdated => IsRunning && AtomicFile.AreEqual(AtomicFile.Read(OutdatedFile), Mark);

    private byte[] Mark => Encoding.ASCII.GetBytes(ProcessId.ToString(CultureInfo.InvariantCulture));

    public static async Task<UnitState> ReadAsync(SystemPrograms programs)
    {
        string shown = await programs.RunAsync(
            "systemctl", "show", "--property=MainPID,Job,UnitFileState,NRestarts", "broker");
        ILookup<string, string> values =
            shown.Split('\n').Select(line => line.Split('=', 2)).ToLookup(parts => parts[0], parts => parts[^1]);
        return new(
            Number("MainPID"), Number("Job") > 0, values["UnitFileState"].Contains("enabled"), Number("NRestarts"));

        int Number(string key) =>
            int.TryParse(values[key].FirstOrDefault(), CultureInfo.InvariantCulture, out int number) ? number : 0;
    }

    public static async Task<string[]> ReadLogAsync(SystemPrograms programs) =>
        (await programs.TryAsync("journalctl", "--unit=broker", "--lines=15", "--output=cat", "--no-pager"))
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    public void MarkOutdated() => AtomicFile.Write(OutdatedFile, Mark);
}
