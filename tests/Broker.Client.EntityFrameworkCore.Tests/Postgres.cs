using System.Diagnostics;
using Npgsql;
using Xunit;

namespace Broker.Client.EntityFrameworkCore.Tests;

/// <summary>A private PostgreSQL server that listens only on a Unix socket in its temporary directory.</summary>
internal sealed class Postgres(string programs) : IAsyncDisposable
{
    private readonly string _data = Path.Combine(Path.GetTempPath(), $"postgres-{Guid.NewGuid():N}");
    private Process? _server;

    /// <summary>The directory of initdb: on the PATH, or where Debian installs it.</summary>
    public static string? Find()
    {
        const string Debian = "/usr/lib/postgresql";
        string[] versions = Directory.Exists(Debian) ? Directory.GetDirectories(Debian) : [];
        return $"{Environment.GetEnvironmentVariable("PATH")}".Split(Path.PathSeparator)
            .Concat(versions.OrderDescending().Select(version => Path.Combine(version, "bin")))
            .FirstOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")));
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
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        using Process process = Start(program, arguments);
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, $"{program} failed: {output}");
    }

    private Process Start(string program, params string[] arguments) => Process.Start(
        new ProcessStartInfo(Path.Combine(programs, program), [.. arguments, "-D", _data])
        {
            UserName = Environment.IsPrivilegedProcess ? "nobody" : "", // PostgreSQL refuses to run as root.
            WorkingDirectory = Path.GetTempPath(),
            RedirectStandardOutput = true,
        })!;
}
