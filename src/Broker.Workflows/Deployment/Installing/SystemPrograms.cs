namespace Broker.Workflows.Deployment.Installing;

/// <summary>Runs the programs of the operating system, such as <c>useradd</c>.</summary>
/// <param name="run">Runs one without a shell.</param>
internal sealed class SystemPrograms(Func<string, string[], Task<(int Code, string Output)>> run)
{
    /// <summary>Returns its output.</summary>
    /// <exception cref="IOException">It is missing or has failed.</exception>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        (int code, string output) = await TryAsync(program, arguments);
        return code == 0
            ? output
            : throw new IOException($"{program} {string.Join(' ', arguments)} exited with {code}: {output.Trim()}");
    }

    public async Task<bool> SucceedsAsync(string program, params string[] arguments) =>
        (await TryAsync(program, arguments)).Code == 0;

    public Task<(int Code, string Output)> TryAsync(string program, params string[] arguments) =>
        run(program, arguments);
}
