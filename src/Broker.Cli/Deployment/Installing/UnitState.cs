using System.Globalization;

namespace Broker.Cli.Deployment.Installing;

/// <summary>The state of <c>broker.service</c>, as systemd reports it.</summary>
/// <param name="IsRunning">Its process exists, whether or not it is ready.</param>
/// <param name="IsQueued">A start or stop is in progress.</param>
/// <param name="Restarts">How often systemd has restarted it after a failure.</param>
internal sealed record UnitState(bool IsRunning, bool IsQueued, bool IsEnabled, int Restarts)
{
    public static bool HasSystemd => Directory.Exists("/run/systemd/system");

    public static async Task<UnitState> ReadAsync()
    {
        string shown = await SystemProgram.RunAsync(
            "systemctl", "show", "--property=MainPID,Job,UnitFileState,NRestarts", "broker");
        ILookup<string, string> values =
            shown.Split('\n').Select(line => line.Split('=', 2)).ToLookup(parts => parts[0], parts => parts[^1]);
        return new(
            Number("MainPID") > 0, Number("Job") > 0, values["UnitFileState"].Contains("enabled"), Number("NRestarts"));

        int Number(string key) =>
            int.TryParse(values[key].FirstOrDefault(), CultureInfo.InvariantCulture, out int number) ? number : 0;
    }

    public static async Task<string[]> ReadLogAsync() =>
        (await SystemProgram.TryAsync("journalctl", "--unit=broker", "--lines=15", "--output=cat", "--no-pager"))
            .Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
}
