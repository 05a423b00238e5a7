using Broker.Chaos.Clusters;

namespace Broker.Cli.Deployment.Installing;

/// <summary>Runs a program of the operating system, such as <c>useradd</c>, without a shell.</summary>
internal static class SystemProgram
{
    /// <summary>Returns its output.</summary>
    /// <exception cref="IOException">It is missing or has failed.</exception>
    public static async Task<string> RunAsync(string program, params string[] arguments)
    {
        (int code, string output) = await TryAsync(program, arguments);
        return code == 0
            ? output
            : throw new IOException($"{program} {string.Join(' ', arguments)} exited with {code}: {output.Trim()}");
    }

    public static async Task<bool> SucceedsAsync(string program, params string[] arguments) =>
        (await TryAsync(program, arguments)).Code == 0;

    // After su without a login, the PATH lacks the administrator's programs.
    public static Task<(int Code, string Output)> TryAsync(string program, params string[] arguments) =>
        Tool.TryAsync("env", [$"PATH={Tool.SystemPath}", program, .. arguments]);
}
