namespace Broker.Schemas;

/// <summary>The names that a schema and its imports define, and Protobuf's rules for looking them up.</summary>
internal sealed class ProtoSymbols
{
    private const int MaxPackageParts = 16;

    private readonly Dictionary<string, (ProtoFile File, object? Type)> _symbols = [];
    private readonly Dictionary<string, HashSet<ProtoFile>> _packages = [];
    private readonly Dictionary<(string, string), ProtoField> _extensionNames = [];

    /// <summary>By the full name of the extended message and the number.</summary>
    public Dictionary<(string, int), ProtoField> Extensions { get; } = [];

    public void AddExtension(string extendee, ProtoField field)
    {
        Extensions.TryAdd((extendee, field.Number), field);
        _extensionNames[(extendee, field.Name)] = field;
    }

    public void AddPackage(ProtoFile file)
    {
        string package = file.Descriptor.Package;
        string[] parts = package.Length == 0 ? [] : package.Split('.');
        if (package.Length > SchemaLimits.MaxNameLength || parts.Length > MaxPackageParts ||
            !parts.All(ProtoSyntax.IsIdentifier))
        {
            throw file.Error(
                file.Descriptor,
                $"'{Excerpt.Of(package)}' is not a valid package. Use at most {MaxPackageParts} names with dots.");
        }

        for (; package.Length > 0; package = ProtoSyntax.Parent(package))
        {
            _packages.TryAdd(package, []);
            _packages[package].Add(file);
        }
    }

    /// <summary>Adds a message or enum type, or with null another name. Returns the full name.</summary>
    public string Add(ProtoFile file, object declaration, string scope, string name, object? type = null)
    {
        string fullName = ProtoSyntax.Join(scope, name);
        return !ProtoSyntax.IsIdentifier(name) || fullName.Length > SchemaLimits.MaxNameLength
            ? throw file.Error(declaration, ProtoLinker.InvalidName(name))
            : _symbols.TryAdd(fullName, (file, type))
            ? fullName
            : throw file.Error(
                declaration,
                $"'{Excerpt.Of(fullName)}' is already defined. Rename one; enum values share the scope of their enum.");
    }

    /// <summary>The type that a name means in a scope. The innermost match of its first part decides.</summary>
    public object? Find(ProtoFile file, string scope, string name)
    {
        if (name.StartsWith('.'))
        {
            return TypeNamed(file, name[1..]);
        }

        string first = name.IndexOf('.') is >= 0 and int dot ? name[..dot] : name;
        for (; ; scope = ProtoSyntax.Parent(scope))
        {
            string candidate = ProtoSyntax.Join(scope, first);
            if (scope.Length == 0 || TypeNamed(file, candidate) is not null ||
                (first != name && _packages.GetValueOrDefault(candidate)?.Overlaps(file.Visible) == true))
            {
                return TypeNamed(file, ProtoSyntax.Join(scope, name));
            }
        }
    }

    /// <summary>The extension of a message that an option's name means in a scope.</summary>
    public ProtoField? FindExtension(ProtoMessage extendee, string scope, string name)
    {
        for (scope = name.StartsWith('.') ? "" : scope; ; scope = ProtoSyntax.Parent(scope))
        {
            var key = (extendee.FullName, ProtoSyntax.Join(scope, name.TrimStart('.')));
            if (_extensionNames.TryGetValue(key, out var found) || scope.Length == 0)
            {
                return found;
            }
        }
    }

    public ProtoMessage? FindMessage(string fullName) => _symbols.GetValueOrDefault(fullName).Type as ProtoMessage;

    public bool IsVisible(ProtoFile file, string fullName) => file.Visible.Contains(_symbols[fullName].File);

    private object? TypeNamed(ProtoFile file, string fullName) =>
        _symbols.TryGetValue(fullName, out var symbol) && file.Visible.Contains(symbol.File) ? symbol.Type : null;
}
