using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Broker.Client.EntityFrameworkCore.Tests;

/// <summary>A private PostgreSQL server that listens only on a Unix socket in its temporary directory.</summary>
internal sealed class Postgres : IAsyncDisposable
{
    private readonly string _data = Path.Combine(Path.GetTempPath(), $"postgres-{Guid.NewGuid():N}");
    private readonly string _programs;
    private readonly string _libraries = Environment.GetEnvironmentVariable("LD_LIBRARY_PATH") ?? "";
    private readonly string? _copy;
    private Process? _server;

    private Postgres(string programs) => _programs = programs;

    private Postgres(DirectoryInfo unpacked)
    {
        // Under root the server runs as "nobody", who may not be able to enter the checkout.
        string root = Environment.IsPrivilegedProcess ? _copy = $"{_data}-programs" : unpacked.FullName;
        if (_copy is not null)
            Assert.True(Requires.Succeeds("cp", "-R", unpacked.FullName, _copy), $"cannot copy {unpacked} to {_copy}");
        _programs = DebianFolders(root).First();
        _libraries = string.Join(':', Directory.GetDirectories($"{root}/usr/lib", "*-linux-*"));
    }

    /// <summary>The server that scripts/test unpacked, or one on the PATH, or Debian's, or null.</summary>
    public static Postgres? Find()
    {
        if (Requires.InRepository(".build/postgresql") is { } unpacked)
            return new Postgres(new DirectoryInfo(unpacked));
        string? programs = $"{Environment.GetEnvironmentVariable("PATH")}".Split(Path.PathSeparator)
            .Concat(DebianFolders("")).FirstOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")));
        return programs is null ? null : new Postgres(programs);
    }

    public string ConnectionString(string database) => $"Host={_data};Username=test;Database={database}";

    public async Task StartAsync()
    {
        await RunAsync("initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-U", "test", "-A", "trust");

        // Not through pg_ctl, whose new session would let the server outlive a killed test run.
        _server = Start("postgres", "-k", _data, "-h", "", "-N", "400", "-c", "log_min_messages=panic");
        await Scenario.UntilAsync(async () =>
        {
            Assert.False(_server.HasExited, "postgres exited");
            await using NpgsqlConnection connection = new(ConnectionString("postgres"));
            return await Record.ExceptionAsync(connection.OpenAsync) is null;
        });
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is { HasExited: false })
            await RunAsync("pg_ctl", "stop", "-m", "immediate");
        _server?.Dispose();
        if (Directory.Exists(_data))
            Directory.Delete(_data, recursive: true);
        if (_copy is not null)
            Directory.Delete(_copy, recursive: true);
    }

    private static IEnumerable<string> DebianFolders(string root) =>
        $"{root}/usr/lib/postgresql" is var folder && Directory.Exists(folder)
            ? Directory.GetDirectories(folder).OrderDescending().Select(version => Path.Combine(version, "bin"))
            : [];

    private async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Start(program, arguments);
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} failed: {output}");
    }

    private Process Start(string program, params string[] arguments) => Process.Start(
        new ProcessStartInfo(Path.Combine(_programs, program), [.. arguments, "-D", _data])
        {
            UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // PostgreSQL refuses to run as root.
            WorkingDirectory = Path.GetTempPath(),
            RedirectStandardOutput = true,
            Environment = { ["LD_LIBRARY_PATH"] = _libraries },
        })!;
}
