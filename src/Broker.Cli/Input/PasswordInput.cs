using Broker.Protocol.Input;

namespace Broker.Cli.Input;

/// <summary>Reads a password from standard input, because other users can see a command's arguments.</summary>
internal static class PasswordInput
{
    public static async Task<string> ReadAsync(CancellationToken token)
    {
        if (Console.IsInputRedirected)
            return await Task.Run(() => ReadLineAsync(token), token).WaitAsync(token);

        string password = await Task.Run(() => Prompt("Password: "), token).WaitAsync(token);
        return password == await Task.Run(() => Prompt("Repeat it: "), token).WaitAsync(token)
            ? password
            : throw new UsageException("the passwords differ");
    }

    private static async Task<string> ReadLineAsync(CancellationToken token)
    {
        await using Stream input = Console.OpenStandardInput();
        string line = await InputText.ReadLinesAsync(input, "standard input", SmallFile.MaxBytes, token)
            .FirstOrDefaultAsync("", token);
        return line.Split(['\r', '\n'], 2)[0] is [_, ..] password
            ? password
            : throw new UsageException("standard input has no password");
    }

    private static string Prompt(string label)
    {
        Console.Error.Write(label);
        string text = "";
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } key)
        {
            if (key.Key == ConsoleKey.Backspace && text.Length > 0)
                text = text[..^1];
            else if (!char.IsControl(key.KeyChar))
                text += key.KeyChar;
        }

        Console.Error.WriteLine();

        // The console replaces the bytes that are invalid in its encoding.
        return text.Contains('\uFFFD')
            ? throw new UsageException("the terminal did not send the password in UTF-8; change its encoding")
            : text;
    }
}
