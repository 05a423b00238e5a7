namespace Broker.Tiering.Objects;

/// <summary>An object or page in remote storage differs from what was uploaded.</summary>
internal sealed class CorruptObjectException(string key, string problem)
    : IOException($"The remote object {key} is corrupt: {problem}.")
{
    public string Key => key;
}
