using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using Microsoft.Extensions.Configuration;

namespace Toystore.Settings;

/// <summary>
/// Checks settings against the options that they are for, before .NET's binder sets them. The binder alone ignores unknown keys, reads
/// <c>5</c> as five days, and stops at the first value that does not fit.
/// </summary>
/// <param name="nameOf">Returns the key of a setting as its user wrote it, given its path.</param>
/// <param name="passedOver">Paths to ignore, because they have other readers.</param>
internal sealed class SettingReader(Func<string, string> nameOf, IReadOnlyList<string> passedOver)
{
    /// <summary>The members of an options class that a trimmed application must keep.</summary>
    public const DynamicallyAccessedMemberTypes Members = DynamicallyAccessedMemberTypes.PublicProperties;

    private const string AreFlat =
        "Only the options of a client and of the caches are trimmed. They keep their properties, and have no sections.";

    private static readonly (string Suffix, long Bytes)[] Units =
    [
        ("KiB", 1L << 10),
        ("MiB", 1L << 20),
        ("GiB", 1L << 30),
        ("TiB", 1L << 40),
        ("", 1),
    ];

    private readonly Dictionary<string, string?> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly List<string> _problems = [];

    /// <summary>Reads and checks the settings for an object of a type.</summary>
    public void Read([DynamicallyAccessedMembers(Members)] Type type, IConfiguration section)
    {
        var properties = type.GetProperties()
            .Where(static property => property.SetMethod is { IsPublic: true } && IsSetting(property.PropertyType))
            .ToList();
        foreach (var child in section.GetChildren().Where(child => !passedOver.Contains(child.Path, StringComparer.OrdinalIgnoreCase)))
        {
            if (properties.Find(property => property.Name.Equals(child.Key, StringComparison.OrdinalIgnoreCase)) is { } property)
            {
                Take(property.PropertyType, child);
                continue;
            }

            var name = nameOf(child.Path);
            var siblings = child.Path[..^child.Key.Length];
            var names = properties
                .Select(property => property.Name)
                .Concat(
                    passedOver
                        .Where(path => path.StartsWith(siblings, StringComparison.OrdinalIgnoreCase))
                        .Select(path => path[siblings.Length..])
                )
                .ToList();
            _problems.Add(
                $"{name} is not a setting. "
                    + (
                        Spelling.Meant(child.Key, names, StringComparison.OrdinalIgnoreCase) is { } meant
                            ? $"Did you mean {name[(name.LastIndexOf(' ') + 1)..^child.Key.Length]}{meant}?"
                            : $"The settings are {string.Join(", ", names.Order(StringComparer.Ordinal))}."
                    )
            );
        }
    }

    /// <summary>Sets the settings that were read on an object. <paramref name="origin"/> names the section in errors.</summary>
    /// <exception cref="SettingsException">A setting is wrong; the message lists all problems.</exception>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = AreFlat)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = AreFlat)]
    public void Bind(object options, string section, string origin)
    {
        if (_problems.Count > 0)
        {
            throw new SettingsException(options.GetType(), _problems);
        }

        try
        {
            new ConfigurationBuilder().AddInMemoryCollection(_values).Build().GetSection(section).Bind(options);
        }
        catch (TargetInvocationException refused) when (refused.InnerException is ArgumentException problem)
        {
            throw new SettingsException(options.GetType(), [$"{origin}: {problem.Message}"]);
        }
    }

    /// <summary>True if .NET's binder reads a text as the time that it looks like. It reads <c>5</c> and <c>24:00:00</c> as days.</summary>
    public static bool IsClearTime(string text) =>
        TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out _)
        && (text == "0" || text.Contains(':', StringComparison.Ordinal))
        && !IsDaysByMistake(text);

    [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = AreFlat)]
    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = AreFlat)]
    private void Take(Type type, IConfigurationSection setting)
    {
        var isEmpty = string.IsNullOrEmpty(setting.Value);
        var children = setting.GetChildren().ToList();
        if (ItemOf(type) is { } item)
        {
            Refuse(!isEmpty, setting, "is a list: its first item is {0}:0");
            children.ForEach(child => Take(item, child));
        }
        else if (IsSection(type))
        {
            Refuse(
                !isEmpty,
                setting,
                $"has several values: {string.Join(", ", type.GetProperties().Select(static property => "{0}:" + property.Name))}"
            );
            Read(type, setting);
        }
        else if (children.Count > 0)
        {
            Refuse(true, setting, "is a single value, and has no settings below it");
        }
        else if (setting.Value is { } text)
        {
            _values[setting.Path] = Spell(Nullable.GetUnderlyingType(type) ?? type, text, out var wanted);

            // An address may have a login, and any value may be followed by a password that was meant as another option.
            var maySayPassword = type == typeof(Uri) || text.AsSpan().ContainsAny("=;@");
            Refuse(
                wanted is not null && !(isEmpty && Nullable.GetUnderlyingType(type) is not null),
                setting,
                maySayPassword ? $"must be {wanted}" : $"must be {wanted}; it is \"{text}\""
            );
        }
        else if (Nullable.GetUnderlyingType(type) is not null)
        {
            _values[setting.Path] = null;
        }
    }

    private void Refuse(bool isWrong, IConfigurationSection setting, string problem)
    {
        if (isWrong)
        {
            _problems.Add(nameOf(setting.Path) + " " + problem.Replace("{0}", setting.Path, StringComparison.Ordinal) + ".");
        }
    }

    // Returns the text in the form that .NET's binder reads, or sets wanted to a description of a valid text.
    private static string Spell(Type type, string text, out string? wanted)
    {
        wanted = null;

        // A bare number may be meant as seconds or as milliseconds.
        if (type == typeof(TimeSpan) && text is [.., >= 'a' and <= 'z'] && DurationText.TryParse(text, out var duration))
        {
            return duration.ToString("c", CultureInfo.InvariantCulture);
        }

        if (type == typeof(TimeSpan) && !IsClearTime(text))
        {
            wanted = "a duration like 5s or 00:00:05 for five seconds, or 1d for a day";
        }
        else if (type.IsEnum && !Enum.GetNames(type).Contains(text, StringComparer.OrdinalIgnoreCase))
        {
            wanted = string.Join(" or ", Enum.GetNames(type));
        }
        else if (type == typeof(bool) && !bool.TryParse(text, out _))
        {
            wanted = "true or false";
        }
        else if (type == typeof(double) && !double.TryParse(text, CultureInfo.InvariantCulture, out _))
        {
            wanted = "a number";
        }
        else if (type == typeof(int) || type == typeof(long))
        {
            var (suffix, bytes) = Array.Find(Units, unit => text.EndsWith(unit.Suffix, StringComparison.OrdinalIgnoreCase));
            var isNumber = long.TryParse(
                text.AsSpan(0, text.Length - suffix.Length).Trim(),
                NumberStyles.AllowLeadingSign,
                CultureInfo.InvariantCulture,
                out var number
            );
            var most = (type == typeof(int) ? int.MaxValue : long.MaxValue) / bytes;
            wanted = isNumber && number >= -most && number <= most ? null : "a whole number, or a size like 16 MiB";
            return wanted is null ? (number * bytes).ToString(CultureInfo.InvariantCulture) : text;
        }
        else if (type == typeof(Uri))
        {
            var address = text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text;
            wanted = Uri.TryCreate(address, UriKind.Absolute, out _) ? null : "an address like 10.0.0.1:8101 or https://10.0.0.1:8101";
            return address;
        }

        return text;
    }

    // .NET takes the 24 of 24:00:00 for days, because no day has so many hours.
    private static bool IsDaysByMistake(string text) =>
        text.Split(':') is [var first, _, _]
        && !first.Contains('.', StringComparison.Ordinal)
        && int.TryParse(first, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var hours)
        && Math.Abs(hours) > 23;

    private static bool IsSetting(Type type) =>
        ItemOf(type) is { } item ? IsSetting(item) : IsSection(type) || IsValue(Nullable.GetUnderlyingType(type) ?? type);

    private static bool IsValue(Type type) =>
        type.IsEnum || type.IsPrimitive || type == typeof(string) || type == typeof(TimeSpan) || type == typeof(Uri);

    private static bool IsSection(Type type) => type.IsClass && type.Namespace?.StartsWith("Toystore", StringComparison.Ordinal) == true;

    private static Type? ItemOf(Type type) =>
        type.IsGenericType
        && (type.GetGenericTypeDefinition() == typeof(IList<>) || type.GetGenericTypeDefinition() == typeof(IReadOnlyList<>))
            ? type.GetGenericArguments()[0]
            : null;
}
