/// <summary>
/// Loaded into a broker by DOTNET_STARTUP_HOOKS, which requires this name without a namespace. Throws the first line of
/// standard input on a thread of its own.
/// </summary>
internal static class StartupHook
{
    public static void Initialize() =>
        new Thread(() => throw new InvalidOperationException(Console.ReadLine())) { IsBackground = true }.Start();
}
