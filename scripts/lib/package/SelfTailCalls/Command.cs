namespace SelfTailCalls;

/// <summary>
/// Fails if a method of a Native AOT executable tail-calls itself. The runtime corrupts the caller's stack when it
/// suspends a thread in the epilog of such a call.
/// </summary>
internal static class Command
{
    /// <returns>0 if there is no such method, 1 if there is one, and 2 if the file could not be checked.</returns>
    public static int Run(string path, TextWriter output)
    {
        try
        {
            ManagedCode code = ManagedCode.Read(path);
            Method[] found = [.. code.Methods.Where(method => Epilogs.JumpToStart(code.Machine, method.Body))];
            foreach (Method method in found)
                output.WriteLine($"0x{method.Address:x}");
            output.WriteLine($"{found.Length} of {code.Methods.Count} methods tail-call themselves");
            return found.Length == 0 ? 0 : 1;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException)
        {
            output.WriteLine($"{path}: {failure.Message}");
            return 2;
        }
    }

    private static int Main(string[] arguments)
    {
        if (arguments is [string path])
            return Run(path, Console.Out);
        Console.Error.WriteLine("usage: SelfTailCalls EXECUTABLE");
        return 2;
    }
}
