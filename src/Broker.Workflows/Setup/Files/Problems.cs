namespace Broker.Workflows.Setup.Files;

/// <summary>Collects the mistakes of a setup file, so that one run reports them all.</summary>
internal sealed class Problems(string path)
{
    public const string NothingChanged = "Nothing was changed.";

    private const int MaxReported = 100;
    private const int MaxLength = 1000;

    private readonly HashSet<(int Line, string Text)> _found = [];

    /// <summary>How often a mistake was added, including repeated ones.</summary>
    public int Count { get; private set; }

    /// <param name="line">0 if the mistake has no line.</param>
    public void Add(int line, string text)
    {
        Count++;
        _found.Add((line, text.Length > MaxLength ? text[..MaxLength] + "…" : text));
        if (_found.Count == MaxReported)
            ThrowIfAny();
    }

    public string Locate(int line, string text) => line > 0 ? $"{path}:{line}: {text}" : $"{path}: {text}";

    public void ThrowIfAny()
    {
        if (Count == 0)
            return;
        throw new UsageException(
        [
            .. _found.OrderBy(each => each.Line).Select(each => Locate(each.Line, each.Text)),
            _found.Count == MaxReported ? $"There may be more errors. {NothingChanged}" : NothingChanged,
        ]);
    }
}
