namespace Broker.Client.Hosting;

/// <summary>
/// The value of an option whose default depends on other options, and whether the application has set it. Two choices
/// are equal if their values are.
/// </summary>
internal struct Choice<T>(T released) : IEquatable<Choice<T>>
{
    private T _value = released;
    private object? _lastReader;

    public bool IsExplicit { get; private set; }

    public T Get(object options)
    {
        _lastReader = options;
        return _value;
    }

    // For an absent key, the configuration binder reads the property and writes the same value back. No initializer can
    // read the instance that it initializes, so that identifies the binder.
    public void Set(object options, T value)
    {
        IsExplicit |= _lastReader != options || !EqualityComparer<T>.Default.Equals(value, _value);
        (_value, _lastReader) = (value, null);
    }

    public readonly T Or(T fallback) => IsExplicit ? _value : fallback;

    public readonly bool Equals(Choice<T> other) => EqualityComparer<T>.Default.Equals(_value, other._value);

    public override readonly bool Equals(object? obj) => obj is Choice<T> other && Equals(other);

    public override readonly int GetHashCode() => _value?.GetHashCode() ?? 0;
}
