using System.Diagnostics;
using System.Text.RegularExpressions;
using Broker.Chaos.Clusters;
using Broker.Chaos.Harness;
using Broker.Chaos.Reports;

namespace Broker.Chaos.Tests.Runs;

/// <summary>scripts/chaos as users start it, with a report folder of its own that goes when all is well.</summary>
internal sealed class ChaosScript : IDisposable
{
    private readonly Process _process;
    private readonly Task<string> _output;
    private readonly Task<string> _errors;

    public ChaosScript(params string[] arguments)
    {
        Requires.Installed("need_chaos_tools");
        Requires.Namespaces();
        if (arguments.Any(argument => argument.Split(',').Contains("power")))
            Requires.LoopDevices();

        Report = Directory.CreateTempSubdirectory("chaos-test-").FullName;
        _process = Process.Start(
            new ProcessStartInfo(
                Path.Combine(Tree.Root, "scripts", "chaos"), [.. arguments, "--report", Report])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["PATH"] = UserPath },
            })!;
        _process.StandardInput.Close();
        _output = _process.StandardOutput.ReadToEndAsync();
        _errors = _process.StandardError.ReadToEndAsync();
    }

    public string Report { get; }

    /// <summary>Whether the report and the logs stay although the test passes: a broker has exited.</summary>
    private bool KeepsReport { get; set; }

    /// <summary>The PATH of a user other than root, which lacks the administrator's programs.</summary>
    private static string UserPath => string.Join(
        ':', $"{Environment.GetEnvironmentVariable("PATH")}".Split(':').Except(["/usr/sbin", "/sbin"]));

    /// <summary>Processes whose command line names the report folder: the harness and its brokers.</summary>
    public IEnumerable<(int Id, string Command)> Processes =>
        from folder in Directory.EnumerateDirectories("/proc")
        where int.TryParse(Path.GetFileName(folder), out _)
        let command = Read(Path.Combine(folder, "cmdline"))
        where command.Contains(Report, StringComparison.Ordinal)
        select (int.Parse(Path.GetFileName(folder)), command);

    /// <returns>Its exit code, and all that it printed.</returns>
    public async Task<(int Code, string Printed)> EndAsync()
    {
        await _process.WaitForExitAsync();
        string printed = await _output + await _errors;
        KeepsReport |= Regex.IsMatch(printed, @"broker \d+ exited");
        return (_process.ExitCode, printed);
    }

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            _process.WaitForExit();
        }

        _process.Dispose();
        if (!KeepsReport)
            RunFoldersAttribute.DeleteUnlessFailed(Report);
    }

    private static string Read(string path)
    {
        try
        {
            return File.ReadAllText(path).Replace('\0', ' ');
        }
        catch (IOException)
        {
            return "";
        }
    }
}
