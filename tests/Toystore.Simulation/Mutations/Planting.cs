namespace Toystore.Simulation.Mutations;

/// <summary>Puts mutations into the text of a source file, all at once.</summary>
internal static class Planting
{
    /// <summary>The placeholder in planted code for "this mutation is chosen".</summary>
    public const string Switch = "IsPlanted";

    /// <summary>The environment variable that chooses a mutation from the start of a process.</summary>
    public const string Variable = "PLANTED_BUG";

    /// <summary>The file for the class behind the switch. It is in Abstractions, so that all projects see it.</summary>
    public const string SwitchFile = "src/Toystore.Abstractions/Planted.cs";

    /// <summary>The source of the class behind the switch. Without a namespace, so that it needs no using.</summary>
    public const string SwitchSource = $$"""
        public static class Planted
        {
            private static string s_chosen = string.Intern(System.Environment.GetEnvironmentVariable("{{Variable}}") ?? "");

            public static void Choose(string name) => s_chosen = string.Intern(name);

            public static bool Is(string name) => ReferenceEquals(s_chosen, name);
        }

        """;

    /// <summary>The text of a file with every edit of the mutations that concern it.</summary>
    /// <exception cref="PlantingException">An edit does not fit the text any more.</exception>
    public static string Plant(string file, string text, IEnumerable<Mutation> mutations)
    {
        var code = new Code(text);
        var places = new List<(Range Range, Mutation Mutation, Edit Edit)>();
        foreach (var mutation in mutations)
        {
            foreach (var edit in mutation.Edits)
            {
                if (edit.File == file)
                {
                    places.Add((Find(code, mutation, edit), mutation, edit));
                }
            }
        }

        places.Sort((one, other) => other.Range.Start.Value.CompareTo(one.Range.Start.Value));
        for (var i = 0; i < places.Count; i++)
        {
            var (range, mutation, edit) = places[i];
            if (i > 0 && range.End.Value > places[i - 1].Range.Start.Value)
            {
                throw new PlantingException(
                    $"The mutations {mutation.Name} and {places[i - 1].Mutation.Name} touch the same text of {file}: plant one of them elsewhere."
                );
            }

            text = string.Concat(
                text.AsSpan(..range.Start),
                edit.Planted.Replace(Switch, $"Planted.Is(\"{mutation.Name}\")", StringComparison.Ordinal),
                text.AsSpan(range.End..)
            );
        }

        return text;
    }

    private static Range Find(Code code, Mutation mutation, Edit edit)
    {
        var places = code.Find(edit.Original);
        return places.Count switch
        {
            1 => places[0],
            0 => throw new PlantingException(
                $"The mutation {mutation.Name} does not find its place in {edit.File}: the code has changed, adapt the mutation. It looks for:\n{edit.Original}"
            ),
            _ => throw new PlantingException(
                $"The mutation {mutation.Name} finds its place in {edit.File} more than once: name more of the code around it. It looks for:\n{edit.Original}"
            ),
        };
    }
}

/// <summary>Mutations do not fit the sources, or the sources with them do not build.</summary>
internal sealed class PlantingException(string message) : Exception(message);
