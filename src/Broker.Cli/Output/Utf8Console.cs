using System.Text;

namespace Broker.Cli.Output;

/// <summary>
/// Makes the output UTF-8 on Windows, whose default code pages garble records and replace most other characters with
/// question marks. The shell shares the console, so its code page is restored afterwards.
/// </summary>
internal sealed class Utf8Console : IDisposable
{
    private readonly Encoding? _original;

    public Utf8Console()
    {
        if (!OperatingSystem.IsWindows())
            return;

        _original = Console.OutputEncoding;
        TrySet(new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
    }

    public void Dispose()
    {
        if (_original is not null)
            TrySet(_original);
    }

    private static void TrySet(Encoding encoding)
    {
        try
        {
            Console.OutputEncoding = encoding;
        }
        catch (IOException)
        {
            // The process has no console.
        }
    }
}
